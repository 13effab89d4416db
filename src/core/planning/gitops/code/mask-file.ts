import { sanitizeText } from '../../../../text/text.ts';
import { maskSourceCode } from '../../../platform/common/code-masking.ts';
import { maskJson, maskText } from '../../../platform/common/masking.ts';
import { defineRepositoryTask } from '../../../platform/common/parser-task.ts';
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

/** A file that is not source code is masked as it would be in a ConfigMap. */
function maskFile(path: string, original: string): FileContent {
  if (original.length > maxFileLength || original.includes('\0')) return notText;
  const text = sanitizeText(original);
  if (text.split('\n').some((line) => line.length > maxLineLength)) return { withheld: 'it is minified' };
  if (isSourcePath(path)) return { text: maskSourceCode(text) };
  if (secretDocument.test(text)) return holdsSecrets;
  return { text: maskJson({ kind: 'ConfigMap', data: { file: maskText(redactFile(text)) } }).data.file };
}
