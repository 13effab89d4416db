import type { GuardResult, GuardSettings, ProgramRule } from '../../../contracts/config/guard.ts';
import { checkArgumentSyntax } from './arguments.ts';
import { hasMisplacedName } from './object-names.ts';
import { checkReadPath, isBareGlob, normalizePath } from './paths.ts';
import {
  type Arguments,
  compileOptionNames,
  compilePattern,
  createArgumentParser,
  type Pattern,
  type ProgramCall,
  splitWords,
} from './patterns.ts';
import { allowed, checkDenylist, pickStrictest, refuse, review } from './results.ts';
import { cloudRules } from './rules/cloud.ts';
import { containerRules } from './rules/containers.ts';
import { databaseRules } from './rules/databases.ts';
import { diagnosticRules } from './rules/diagnostics.ts';
import { fileRules, plainReaders } from './rules/files.ts';
import { networkRules } from './rules/network.ts';
import { serviceRules } from './rules/services.ts';
import { systemRules, unknownProgramRule } from './rules/system.ts';
import { wrapperRules } from './rules/wrappers.ts';
import { compileServerCheck } from './servers.ts';
import { checkEnvironment, type Invocation } from './shell.ts';
import { unknownText } from './words.ts';

/** A language that the guard can check. */
export type Language = NonNullable<ProgramRule['code']>['language'];

/** Checks what a program runs in turn. */
export interface NestedChecks {
  invocation(invocation: Invocation): GuardResult;
  code(language: Language, source: string): GuardResult;
  onCall: ((call: ProgramCall) => void) | undefined;
}

type Program = ReturnType<typeof compileRule>;

function compileRule(rule: ProgramRule) {
  const permit = (patterns: string[] = []) => patterns.map((text) => compilePattern(text, 'permits'));
  const restrict = (patterns: string[] = []) => patterns.map((text) => compilePattern(text, 'restricts'));
  return {
    rule,
    parse: createArgumentParser(rule),
    isCodeOption: compileOptionNames(splitWords(rule.code?.options)),
    allow: permit(rule.allow),
    incomplete: permit(rule.incomplete),
    checkServers: compileServerCheck(rule),
    wraps: restrict(rule.wraps),
    review: restrict(rule.review),
    credentials: restrict(rule.credentials),
    refuse: restrict(rule.refuse),
    acceptsAnyArgument:
      rule.metadataOnly &&
      rule.allow?.includes('...') &&
      !(rule.review ?? rule.refuse ?? rule.credentials ?? rule.server),
  };
}

function indexRules(rules: readonly ProgramRule[]): Map<string, Program> {
  return new Map(
    rules.map(compileRule).flatMap((program) => splitWords(program.rule.names).map((name) => [name, program])),
  );
}

const builtInPrograms = indexRules(
  [
    fileRules,
    systemRules,
    networkRules,
    containerRules,
    cloudRules,
    databaseRules,
    serviceRules,
    diagnosticRules,
    wrapperRules,
  ].flat(),
);
const unknownProgram = compileRule(unknownProgramRule);
const plainReaderNames = new Set(splitWords(plainReaders));
const systemDirectory = /^(\/usr(\/local)?|\/snap)?\/s?bin\/$/;
const dynamicArgument = review('dynamic', 'Part of the command is known only at run time.');

/** Creates a function that classifies a program call by the built-in and the configured rules. */
export function createProgramChecker(
  settings: GuardSettings,
): (invocation: Invocation, nested: NestedChecks) => GuardResult {
  const configuredPrograms = indexRules(settings.programs);
  const { trustedServers = [] } = settings;
  return ({ words, ...context }, nested) => {
    const path = words[0] ?? '';
    if (path.includes(unknownText))
      return refuse('hidden-code', 'The program is chosen at run time, so it cannot be reviewed.');
    const directory = path.slice(0, path.lastIndexOf('/') + 1);
    const name = path.slice(directory.length);
    const call = { ...context, name, args: words.slice(1), trustedServers, nested };
    // Also finds mkfs.ext4, python3.12 and kafka-topics.sh.
    const builtIn =
      builtInPrograms.get(name) ??
      builtInPrograms.get(name.replace(/(?<=^mkfs|^fsck|^python3)\..*|(?<=^kafka-.*)\.sh$/, ''));
    const configured = configuredPrograms.get(path) ?? configuredPrograms.get(name);
    const program = builtIn ?? configured ?? unknownProgram;
    if (!context.assumesUnsetVariables) nested.onCall?.(describeCall(program, call));
    const results = [checkProgram(program, call)];
    if (builtIn && configured) results.push(checkRestrictions(configured, call, configured.parse(call.args)));
    results.push(checkDenylist([name, ...call.args], settings.denylist));
    if (directory !== '' && !systemDirectory.test(directory) && !configuredPrograms.has(path))
      results.push(review('unknown-command', `${path} is outside the system directories.`));
    return pickStrictest(results);
  };
}

interface Call extends Omit<Invocation, 'words'> {
  name: string;
  args: readonly string[];
  trustedServers: readonly string[];
  nested: NestedChecks;
}

function describeCall(program: Program, { name, args, input }: Call): ProgramCall {
  const parsed = program.parse(args);
  const wrapper = program.wraps.find((pattern) => pattern.matches(parsed));
  const start = wrapper && findCommandStart(wrapper, parsed);
  return {
    ...parsed,
    name,
    args,
    isKnown: program !== unknownProgram,
    hasSubcommands: program.allow.some(({ text }) => /^(?!only:)[a-z]/.test(text)),
    runsCode: (start !== undefined && start < args.length) || parsed.options.some(program.isCodeOption),
    isClient: program.rule.server !== undefined,
    hasInput: input !== undefined,
  };
}

function checkProgram(program: Program, call: Call): GuardResult {
  const { name, args } = call;
  if (program.acceptsAnyArgument) return checkArgumentSyntax(name, program.parse(args), call.input);
  if (program !== unknownProgram && args.length === 1 && /^--(help|version)$/.test(args[0] ?? '')) return allowed;
  if (name === 'find' && args.some(isFindExec)) return checkFindExec(call);
  const parsed = program.parse(args);
  const wrapper = program.wraps.find((pattern) => pattern.matches(parsed));
  const isIncomplete = call.assumesUnsetVariables && program.incomplete.some((pattern) => pattern.matches(parsed));
  const start = wrapper && !isIncomplete ? findCommandStart(wrapper, parsed) : undefined;
  if (start !== undefined && start < args.length) {
    const ownParsed = wrapper?.hasDashes ? parsed : program.parse(args.slice(0, start));
    return checkWrapper(program, call, parsed, ownParsed, start);
  }

  const code = checkCode(program, call, parsed);
  const isReadOnly = isIncomplete || program.allow.some((pattern) => pattern.matches(parsed));
  const form =
    code ?? (isReadOnly ? allowed : review('not-read-only', `This use of ${name} is not known to be read-only.`));
  return pickStrictest([
    checkRestrictions(program, call, parsed),
    form,
    checkArguments(program, args, parsed),
    checkGlobs(call),
    checkArgumentSyntax(name, parsed, call.input),
  ]);
}

const findCommandStart = ({ hasDashes, operandCount }: Pattern, { dashes, operands }: Arguments) =>
  hasDashes && dashes !== undefined ? dashes + 1 : operands[operandCount]?.index;

function checkRestrictions(program: Program, { name, trustedServers }: Call, parsed: Arguments): GuardResult {
  const find = (list: 'refuse' | 'credentials' | 'review') => program[list].find((pattern) => pattern.matches(parsed));
  const destructive = find('refuse');
  if (destructive) return refuse(`${name} ${destructive.text}`, `This use of ${name} is destructive.`);
  if (find('credentials')) return review('credentials', `This use of ${name} may print credentials.`);
  const change = find('review');
  if (change) return review(`${name} ${change.text}`, `This use of ${name} can make changes.`);
  return program.checkServers(parsed, trustedServers);
}

function checkArguments({ rule }: Program, args: readonly string[], parsed: Arguments): GuardResult {
  if (args.some((argument) => argument.includes(unknownText))) return dynamicArgument;
  if (hasMisplacedName(rule, args, parsed))
    return review('dynamic', 'The name of an object, such as `secrets`, could change what the command reads.');
  if (rule.metadataOnly) return allowed;
  const keyOptions = splitWords(rule.keyOptions);
  const keys = parsed.options.filter(({ name, ambiguous }) => !ambiguous && keyOptions.includes(name));
  return pickStrictest(args.filter((_, at) => !keys.some(({ index }) => index === at)).map(checkReadPath));
}

function checkGlobs({ name, args, globs }: Pick<Call, 'name' | 'args' | 'globs'>): GuardResult {
  if (globs.size === 0 || plainReaderNames.has(name)) return allowed;
  const glob = args.filter(isBareGlob).find((argument) => [...globs].some((text) => argument.includes(text)));
  if (glob === undefined) return allowed;
  return review(
    'glob',
    `A file name can change the meaning of ${glob}. Quote it, or start it with ./ if it is a path.`,
  );
}

/** Checks a program such as `sudo`, whose arguments from `start` are another command. */
function checkWrapper(
  program: Program,
  call: Call,
  parsed: Arguments,
  ownParsed: Arguments,
  start: number,
): GuardResult {
  const { name, args, input, globs, trustedServers, nested } = call;
  const own = args.slice(0, start);
  const results = [
    checkRestrictions(program, call, ownParsed),
    checkArguments(program, own, ownParsed),
    checkGlobs({ name, args: program.rule.code?.rest ? args : own, globs }),
  ];
  if (parsed.operands.some(({ index, ambiguous }) => ambiguous && index <= start))
    results.push(review('unknown-option', `${name} has an option that the guard does not know.`));

  let words = args.slice(start);
  if (program.rule.code?.rest)
    return pickStrictest([...results, nested.code(program.rule.code.language, words.join(' '))]);
  while (/^\w+=/.test(words[0] ?? '')) results.push(checkEnvironment(words.shift() ?? '', trustedServers));
  // The login shell of `sudo -i` expands variables a second time.
  const isLogin = name === 'sudo' && ownParsed.options.some((option) => option.name === '-i');
  if (isLogin && words.some((word) => word.includes('$'))) results.push(dynamicArgument);
  if (name === 'xargs') {
    const placeholder = ownParsed.options.findLast((option) => option.name === '-I')?.value;
    words = [...words.map((word) => (placeholder ? word.replaceAll(placeholder, unknownText) : word)), unknownText];
  }
  return pickStrictest([...results, nested.invocation({ words, input, globs })]);
}

/** Checks the code that an interpreter or database client is given. Returns undefined if there is none. */
function checkCode(
  { rule: { code }, isCodeOption }: Program,
  { name, args, input, nested }: Call,
  parsed: Arguments,
): GuardResult | undefined {
  if (code === undefined) return undefined;
  const given = parsed.options.filter(isCodeOption);
  const sources = given.map(({ value }) => value ?? unknownText);
  if (sources.length === 0 && code.operand !== undefined) {
    const operands = parsed.operands.slice(code.operand, code.rest ? undefined : code.operand + 1);
    if (operands[0]?.ambiguous) return review('unknown-option', `${name} has an option that the guard does not know.`);
    sources.push(...operands.map(({ index }) => args[index] ?? ''));
  }
  if (sources.length === 0 && input !== undefined) sources.push(input);
  if (sources.length === 0) return undefined;
  return pickStrictest(sources.map((source) => nested.code(code.language, source)));
}

const isFindExec = (argument: string) => /^-(exec|ok)(dir)?$/.test(argument);

/** Checks the first `-exec` command of `find`, then the call without it. */
function checkFindExec({ args, globs, nested }: Call): GuardResult {
  const start = args.findIndex(isFindExec);
  const end = args.findIndex(
    (word, index) => index > start && (word === ';' || (word === '+' && args[index - 1] === '{}')),
  );
  const roots = args.slice(
    0,
    args.findIndex((word) => /^[-(!]/.test(word)),
  );
  const findsLogs = roots.length > 0 && roots.every((root) => normalizePath(root).startsWith('/var/log'));
  const words = args
    .slice(start + 1, end < 0 ? undefined : end)
    .map((word) => (word === '{}' && findsLogs ? '/var/log/file' : word.replaceAll('{}', unknownText)));
  // In `-name -exec`, the word is a value, and the supposed command consists of find's own options.
  const rest = args.filter(
    (word, index) => index < start || (end >= 0 && index > end) || /^-(delete|fp|fls)/.test(word),
  );
  return pickStrictest([nested.invocation({ words, globs }), nested.invocation({ words: ['find', ...rest], globs })]);
}
