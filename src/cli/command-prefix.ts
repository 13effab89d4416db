import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { quoteShellWord } from '../text/text.ts';

/** Returns `$MENDGATE_DATA`, `$XDG_DATA_HOME/mendgate` or `~/.local/share/mendgate`, whichever is set first. */
export const defaultDataDirectory = (): string =>
  process.env.MENDGATE_DATA || join(process.env.XDG_DATA_HOME ?? join(homedir(), '.local', 'share'), 'mendgate');

/**
 * Builds the prefix for commands suggested in CLI output. It includes `--server` or `--data` where needed, so that a
 * copied command reaches the same server from any working directory.
 */
export function buildCommandPrefix({ data, server }: { data: string; server: string | undefined }): string {
  const command = process.env.MENDGATE_COMMAND ?? 'mendgate';
  if (server !== undefined) return `${command} --server ${quoteShellWord(server)}`;
  const directory = resolve(data);
  return directory === resolve(defaultDataDirectory()) ? command : `${command} --data ${quoteShellWord(directory)}`;
}
