// Checks of arguments that have a syntax of their own, which rule patterns cannot describe.
import type { GuardResult } from '../../../contracts/config/guard.ts';
import { globalOptions } from './kubectl.ts';
import { checkReadDirectory } from './paths.ts';
import { type Arguments, compilePattern } from './patterns.ts';
import { allowed, pickStrictest, review } from './results.ts';

type Check = (parsed: Arguments, input: string | undefined) => GuardResult;

const printsEnvironment = review('credentials', 'The command prints environment variables, which may be credentials.');
/** A curl URL pattern, or an escape for a character that needs none. */
const disguisedUrl = /\{|\[\w+-|%(2[de]|3\d|[46][1-9a-f]|[57][\da])/i;
const recursive = compilePattern('-r|-R|-d|--recursive|--dereference-recursive|--directories', 'restricts');
const fileList = compilePattern('--files0-from', 'restricts');

function checkUrl(url: string): GuardResult {
  const [address = ''] = url.split('?');
  if (/^(?!https?:)\w+:\//i.test(address)) return review('url', 'Only HTTP requests are known to be read-only.');
  return disguisedUrl.test(address) ? review('url', 'The URL has a pattern or escape that hides its target.') : allowed;
}

const checkUrls: Check = ({ operands }) => pickStrictest(operands.map(({ text }) => checkUrl(text)));
const checkDirectories: Check = ({ operands }) => pickStrictest(operands.map(({ text }) => checkReadDirectory(text)));
/** Credentials are in the hidden directories of a home directory, not in its projects. */
const checkWorkingDirectory: Check = (parsed, input) =>
  parsed.operands.every(({ text }) => /^(~|\/root|\/home\/\w[\w.-]*)(\/\w[\w .-]*)+\/?$/.test(text))
    ? allowed
    : checkDirectories(parsed, input);
const checkGrep: Check = (parsed, input) => (recursive.matches(parsed) ? checkDirectories(parsed, input) : allowed);

const checkJqFilter: Check = ({ operands }) =>
  operands.some(({ text }) => /(?<![\w.$"/-])env\b(?!:)|\$\s*ENV/.test(text)) ? printsEnvironment : allowed;

/** BSD options have no dash. What follows `o` is a list of columns. */
const checkPsOptions: Check = ({ operands }) =>
  operands.some(({ text }) => /^[acfhjlmnrsuvwxHSTZ]*e(?!time)/.test(text) && !/^(user|state)\b/.test(text))
    ? printsEnvironment
    : allowed;

const checkTlsInput: Check = ({ operands }, input = '') =>
  operands[0]?.text === 's_client' && !/^(q|quit)?$/i.test(input)
    ? review('network-input', 'The input is sent to the server, which may run it as a command.')
    : allowed;

/** Errors about the listed names would show the content of the list. */
const checkFileList: Check = (parsed) =>
  fileList.matches(parsed) ? review('credentials', '--files0-from can print the content of any file.') : allowed;

/** nft joins its arguments and parses them as a script. */
const checkNftScript: Check = ({ operands }) =>
  operands.some(({ text }) => /[;\n]/.test(text))
    ? review('nft-script', 'The arguments contain a second command.')
    : allowed;

const checkDotFiles: Check = ({ operands }) =>
  operands.some(({ text }) => /^\.[*?[]/.test(text))
    ? review('credentials', 'Hidden files may contain credentials.')
    : allowed;

/** Other start commands can run a program. */
const checkPagerCommands: Check = ({ operands }) =>
  operands.some(({ text }) => /^\+(?!(\d*[FGg]?|\/\w+)$)/.test(text))
    ? review('pager-command', 'The pager may run a command.')
    : allowed;

/** To find its subcommand, kubectl skips the word after any switch that is not global, even if that word is an option. */
const checkKubectlSwitches: Check = ({ operands: [first, second], options }) => {
  const last = /^(?:auth|config|rollout)$/.test(first?.text ?? '') ? second : first;
  const leading = options.filter(({ index }) => index < (last?.index ?? 0));
  const isGlobal = (name: string) => globalOptions.some(({ spellings }) => spellings.includes(name));
  // Nothing is skipped after joined letters, such as `-it`.
  const alone = [...Map.groupBy(leading, ({ index }) => index).values()].filter(({ length }) => length === 1).flat();
  return alone.some(({ name, value }) => value === undefined && !isGlobal(name))
    ? review('unknown-option', 'The option before the subcommand can make kubectl run another one.')
    : allowed;
};

const checks = new Map<string, Check>(
  Object.entries({
    kubectl: checkKubectlSwitches,
    k: checkKubectlSwitches,
    oc: checkKubectlSwitches,
    curl: checkUrls,
    wget: checkUrls,
    cd: checkWorkingDirectory,
    diff: checkDirectories,
    rg: checkDirectories,
    grep: checkGrep,
    egrep: checkGrep,
    fgrep: checkGrep,
    jq: checkJqFilter,
    yq: checkJqFilter,
    wc: checkFileList,
    du: checkFileList,
    nft: checkNftScript,
    cat: checkDotFiles,
    head: checkDotFiles,
    tail: checkDotFiles,
    less: checkPagerCommands,
    zless: checkPagerCommands,
    ps: checkPsOptions,
    openssl: checkTlsInput,
  }),
);

/** Restricts a call by the URLs, directories, filters or input that its program is given. */
export const checkArgumentSyntax = (program: string, parsed: Arguments, input: string | undefined): GuardResult =>
  checks.get(program)?.(parsed, input) ?? allowed;
