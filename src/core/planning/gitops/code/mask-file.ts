import { sanitizeText } from '../../../../contracts/common/text.ts';
import { createMasker, maskJson, maskText } from '../../../platform/common/masking.ts';
import { defineRepositoryTask } from '../../../platform/common/parser-task.ts';
import { hide } from '../../../platform/common/redaction.ts';
import { redactFile } from '../sources/edit.ts';
import { type FileContent, holdsSecrets, isSourcePath, notText } from './files.ts';

/** In characters. A whole file is masked, because the name that marks a value as secret may be outside a diff's lines. */
const maxFileLength = 200_000;
/** Only a program writes longer lines. */
const maxLineLength = 5000;

/** Starting a parser process takes longer than masking a file of this length. */
const maxCheapLength = 16_000;

const secretDocument = /^[ \t-]*kind: *["']?Secret["']?\s*(?:#.*)?$|"kind" *: *"Secret"|^sops:|^\$ANSIBLE_VAULT;/m;

interface RepositoryFile {
  path: string;
  text: string;
}

/** Masks a file, or withholds it. */
export const maskFileTask = {
  ...defineRepositoryTask('mask-file', async ({ path, text }: RepositoryFile) => maskFile(path, text)),
  isCheap: ({ text }: RepositoryFile) => text.length <= maxCheapLength || text.length > maxFileLength,
};

/** Masks source code as a log is masked, and any other file as it would be in a ConfigMap. */
function maskFile(path: string, original: string): FileContent {
  if (original.length > maxFileLength || original.includes('\0')) return notText;
  const text = sanitizeText(original);
  const lines = text.split('\n');
  if (lines.some((line) => line.length > maxLineLength)) return { withheld: 'it is minified' };
  if (isSourcePath(path)) return { text: createMasker(hideKeepingLines).text(lines.map(maskLiterals).join('\n')) };
  if (secretDocument.test(text)) return holdsSecrets;
  return { text: maskJson({ kind: 'ConfigMap', data: { file: maskText(redactFile(text)) } }).data.file };
}

/** The lines after a key of several lines must keep their numbers, by which stack traces name them. */
const hideKeepingLines = (secret: string): string => `${hide(secret)}${secret.replace(/[^\n]/g, '')}`;

const secretName = /secret|credential|passw|pwd|token|(?:api|access|private|signing)[_-]?key/i;
const stringLiteral = /(["'`])((?:\\.|(?!\1)[^\\])*)\1/g;
/** A short word, a sentence, the name of a variable, or a relative import. */
const harmlessLiteral = /^.{0,5}$|\s|^[A-Z]+(?:_[A-Z]+)+$|^\.\.?\//;

/** Masks the strings after the name of a secret. In code, a type or a call can be in between, as in `getenv("PWD", "x")`. */
function maskLiterals(line: string): string {
  const name = line.search(secretName);
  if (name < 0) return line;
  return line.replace(stringLiteral, (literal, quote: string, value: string, start: number) =>
    start < name || harmlessLiteral.test(value) ? literal : `${quote}${hide(value)}${quote}`,
  );
}
