import type { GuardResult } from '../../../contracts/config/guard.ts';
import { compileGlobs, splitWords } from './patterns.ts';
import { allowed, refuse, review } from './results.ts';
import {
  credentialDirectories,
  credentialLocations,
  credentialPaths,
  publicPaths,
  typicalCredentialFiles,
} from './rules/credentials.ts';

const credentialName = compileGlobs(splitWords(credentialPaths));
const credentialDirectory = compileGlobs(splitWords(credentialDirectories));
const publicPath = compileGlobs(splitWords(publicPaths));
/** The directory of a process has its environment, and links to its files. */
const processDirectory = /^\/proc\/(?:\d+|self|thread-self)(?:\/task(?:\/\d+)?|\/root|\/cwd)?$/;
const typicalFiles = splitWords(typicalCredentialFiles).map((path) => path.split('/').reverse());

/** Requires review for an argument that names a credential file or endpoint, or a glob that may match one. */
export function checkReadPath(argument: string): GuardResult {
  const path = normalizePath(argument);
  if (publicPath.test(path) && !/[#?]/.test(path)) return allowed;
  const isCredential =
    credentialLocations.test(path) ||
    // A host such as secrets.example.com is not a file.
    path
      .replace(/^https?:\/[\w.-]+/, '')
      .split(/[/=@:]/)
      .some((segment) => credentialName.test(segment)) ||
    mayExpandToCredential(path);
  return isCredential ? review('credentials', `${argument} may contain credentials.`) : allowed;
}

/** Requires review for reading everything below a directory that usually has credentials. */
export function checkReadDirectory(argument: string): GuardResult {
  const path = normalizePath(argument).replace(/(?<=.)\/$/, '');
  const hasCredentials =
    credentialDirectory.test(path) ||
    processDirectory.test(path) ||
    /^\/(etc\/)?[^/]*[*?[][^/]*$|^(?![/~])(.*\/)?\.\.(\/|$)/.test(argument);
  return hasCredentials ? review('credentials', `Files below ${argument} may contain credentials.`) : allowed;
}

/** Classifies a redirection that writes to a path. */
export function checkWritePath(target: string): GuardResult {
  const path = normalizePath(target);
  if (/^\/dev\/(null|stdout|stderr)$/.test(path)) return allowed;
  if (/^\/(dev|boot|etc|s?bin|lib|usr|var\/lib|proc\/sysrq-trigger)(\/|$)|\.ssh\//.test(path))
    return refuse('system-write', `The command writes to the system path ${target}.`);
  return review('file-write', `The command writes to ${target}.`);
}

/** Whether a glob has no fixed directory, so that a file name can make it an option, a subcommand or code. */
export function isBareGlob(word: string): boolean {
  // An index, as in `.items[*]`, matches only one harmless character.
  const pattern = word.replace(/(\.\w*)\[(?:\*|\d+|(?=\][^\]]*$))\]/g, '$1').replace(/^\[\](?=[^\]]*$)/, '');
  const start = pattern.search(/[*?]|\[./s);
  return start >= 0 && (pattern.startsWith('-') || !pattern.slice(0, start).includes('/'));
}

/** Resolves `.`, `..` and repeated slashes without reading the file system. */
export function normalizePath(path: string): string {
  if (!/\/\.|\/\//.test(path)) return path;
  const segments: string[] = [];
  for (const segment of path.split('/')) {
    if (segment === '..') segments.pop();
    else if (segment !== '.' && segment !== '') segments.push(segment);
  }
  return (path.startsWith('/') ? '/' : '') + segments.join('/');
}

/** Compares from the file name upward, because the working directory and the home directory are unknown. */
function mayExpandToCredential(path: string): boolean {
  if (!/[*?[]/.test(path)) return false;
  const pattern = path.replace(/(\[[^\]]*\]+|[*?])+/g, '*');
  // These are usually regular expressions or filters.
  if (/[\s{(]|^\.?\*[^/]*$/.test(pattern)) return false;
  const segments = pattern
    .split('/')
    .reverse()
    .map((glob) => compileGlobs([glob]));
  const extension = /\/.*\.(\**[a-z][a-z*]*)$/.exec(pattern.slice(-255))?.[1];
  if (extension !== undefined && compileGlobs([extension]).test('key')) return true;
  return typicalFiles.some((file) => file.every((name, index) => segments[index]?.test(name) ?? true));
}
