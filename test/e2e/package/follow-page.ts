import { readFileSync } from 'node:fs';
import { marked } from 'marked';
import { split } from 'shlex';
import { expect } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { repoPath } from '../../support/process/run-cli.ts';
import type { createUser } from './installation.ts';

/** Returns a page's commands, and the lines of its sample output without times and IDs. */
function readPage(path: string): { commands: string[]; output: string[] } {
  const page = { commands: [] as string[], output: [] as string[] };
  marked.walkTokens(marked.lexer(readFileSync(repoPath(path), 'utf8')), (token) => {
    if (token.type === 'codespan' && /^(npx mendgate|npm start) /.test(token.text)) page.commands.push(token.text);
    if (token.type !== 'code') return;
    const lines: string[] = token.text.split('\n');
    if (token.lang === 'sh') page.commands.push(...lines.map((line) => line.replace(/\s+#.*/, '')).filter(Boolean));
    if (token.lang === 'text')
      page.output.push(...lines.map((line) => line.replace(/^[\d:]{8}\s+\w+|npx mendgate.*/, '').trim()));
  });
  return page;
}

/** Returns the CLI arguments of a command, or undefined for a script that needs the checkout, such as `npm test`. */
function toArguments(command: string): string[] | undefined {
  if (command.startsWith('npx mendgate ')) return split(command).slice(2);
  const [, name = '', rest = ''] = /^npm (?:run )?(\S+)(?: --)?(.*)/.exec(command) ?? [];
  const script = (manifest.scripts as Record<string, string>)[name];
  if (script === undefined) throw new Error(`"${command}" is neither a Mendgate command nor an npm script`);
  const args = /bin\/mendgate\.js (.*)/.exec(script)?.[1];
  return args === undefined ? undefined : split(args + rest);
}

/** Runs a page's commands in order, as a reader would, and returns the output of each. */
export async function followPage(path: string, user: ReturnType<typeof createUser>) {
  const placeholders: Record<string, string> = {};
  const page = readPage(path);
  const outputs = new Map<string, string>();
  let server: ReturnType<typeof user.start> | undefined;
  for (const command of page.commands) {
    const args = toArguments(command)?.map((word) => placeholders[word] ?? word);
    if (args === undefined) continue;
    if (args[0] === 'start') {
      // The sample is of the first start. A repeated outage reopens its incident, which prints no alert.
      const sample = server === undefined ? page.output : [];
      if (server !== undefined) expect(await server.stop()).toMatchObject({ code: 0 });
      server = user.start(...args, '--port', '0');
      const output = await server.waitFor(/Approve: .*\n/);
      for (const line of sample) expect(output).toContain(line);
      placeholders.CODE = /approve (\w+)/.exec(output.slice(output.indexOf('Approve:')))?.[1] ?? '';
      placeholders.INCIDENT_ID = /(\w+) +approval required/.exec(output)?.[1] ?? '';
      continue;
    }
    // A reader would confirm at the prompt, which needs a terminal.
    const { code, output } = await user.run(...args, ...(args[0] === 'approve' ? ['--yes'] : []));
    expect(code, `${command}\n${output}`).toBe(0);
    outputs.set(args.slice(0, 2).join(' '), output);
  }
  expect(server, `${path} starts no server`).toBeDefined();
  return outputs;
}
