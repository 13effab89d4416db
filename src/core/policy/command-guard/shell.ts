import {
  type Assignment,
  type Command,
  type For,
  forEachChild,
  parse,
  type Redirect,
  type SyntaxNode,
  type Word,
} from 'unbash';
import type { GuardResult } from '../../../contracts/config/guard.ts';
import { checkReadPath, checkWritePath, isBareGlob } from './paths.ts';
import { allowed, pickStrictest, refuse, review } from './results.ts';
import { secretName } from './rules/credentials.ts';
import {
  harmlessAssignment,
  labelVariable,
  localServerVariable,
  passwordVariable,
  serverVariable,
  shellControlledVariable,
  specialVariable,
} from './rules/environment.ts';
import { checkServerAddress } from './servers.ts';
import { hasTooManySubstitutions } from './substitutions.ts';
import {
  expandQuoted,
  expandWord,
  hasUnquotedGlob,
  identifier,
  objectName,
  objectNameVariable,
  type ReadVariable,
  unknownText,
} from './words.ts';

/** One program call. */
export interface Invocation {
  /** The program and its arguments, after expansion. */
  words: readonly string[];
  /** Standard input, if it is redirected. */
  input?: string | undefined;
  /** The unquoted globs of the script so far. Where a word contains one, it stands for a file name. */
  globs: ReadonlySet<string>;
  /**
   * The call was already checked with a value for each variable of the environment. Now they are all empty. A wrapper does
   * not pass this on, because an empty variable can change which program it runs.
   */
  assumesUnsetVariables?: boolean | undefined;
}

/** What a script shares with the scripts that it starts. */
export interface ShellContext {
  checkInvocation(invocation: Invocation): GuardResult;
  trustedServers: readonly string[];
  /** The variables that any of the scripts has exported so far. */
  exported: Set<string>;
  /**
   * If set, a script may use the credentials of its environment. A variable that has one expands to this text, and the
   * caller judges where the text goes.
   */
  secretText?: string | undefined;
}

/** Bounds the work for nested loops. Each character that a variable expands to counts as a node. */
const maxNodes = 20_000;
const maxValueLength = 1024;
/** In nodes, of which a command substitution has five. The parser reads the text again at each level of nesting. */
const maxDepth = 100;

const readsOneFile = /^(?<quote>"?)\$\(cat (?:[\w./-]+|\$\w+|"\$\w+")\)\k<quote>$/;

const tooComplex = refuse('too-complex', 'The script is too complex to check. Split it.');
const continuesWord = review('syntax', 'A word continues on the next line. Write it on one line.');

/** Parses a Bash script and classifies every command, redirection and assignment in it. */
export function checkShell(source: string, context: ShellContext): GuardResult {
  if (hasTooManySubstitutions(source)) return tooComplex;
  const script = parse(source);
  if (isTooDeep(script)) return tooComplex;
  // An unset variable joins the text around it, as in `-del${X}ete`, so both possibilities are checked.
  const assumptions = [{ environmentValue: identifier, objectName }];
  if (/[$`]/.test(source)) assumptions.push({ environmentValue: '', objectName });
  // A list of objects can be empty too.
  if (/[$`]/.test(source) && source.includes(' get ')) assumptions.push({ environmentValue: '', objectName: '' });
  const results = assumptions.map((assumed) => new ScriptChecker(assumed, context).check(script));
  // Bash joins continued lines before it reads a token such as `$(`, and the parser does not.
  if (/\S\\\n\S/.test(source)) results.push(continuesWord);
  return pickStrictest(results);
}

/** Classifies a `NAME=value` setting that a program inherits. */
export function checkEnvironment(assignment: string, trustedServers: readonly string[]): GuardResult {
  if (harmlessAssignment.test(assignment)) return allowed;
  const [name = ''] = assignment.split('=', 1);
  // A nested script could pass the variable to curl, whose check would not see the path.
  if (serverVariable.test(name) && !/https?:\/\/[^/]*\/./.test(assignment))
    return checkServerAddress(assignment.slice(name.length + 1), trustedServers, localServerVariable.test(name));
  return review('environment', `Setting ${name} can change what a program runs.`);
}

/** Walks a syntax tree once, tracking the variables and pipes whose content can be predicted. */
class ScriptChecker {
  readonly #results: GuardResult[] = [];
  readonly #variables = new Map<string, string>();
  readonly #globs = new Set<string>();
  readonly #inputs = new Map<SyntaxNode, string>();
  /** Commands that always run in the main shell, so their assignments are certain. */
  readonly #unconditional = new Set<SyntaxNode>();
  readonly #environmentValue: string;
  readonly #objectName: string;
  readonly #context: ShellContext;
  #nodeCount = 0;

  constructor(assumed: { environmentValue: string; objectName: string }, context: ShellContext) {
    this.#environmentValue = assumed.environmentValue;
    this.#objectName = assumed.objectName;
    this.#context = context;
  }

  check(script: ReturnType<typeof parse>): GuardResult {
    for (const { command, background } of script.commands) if (!background) this.#unconditional.add(command);
    this.#visit(script);
    if (this.#nodeCount > maxNodes) return tooComplex;
    return pickStrictest(this.#results);
  }

  readonly #visit = (node: SyntaxNode): void => {
    if (++this.#nodeCount > maxNodes) return;
    if (node.type === 'Assignment' && this.#readsPasswordFile(node)) return;
    if (node.type === 'For') {
      this.#visitLoop(node);
      return;
    }
    if (node.type === 'Pipeline') this.#connectPipes(node.commands);
    const result = node.type === 'Command' ? this.#checkCommand(node) : checkSyntax(node, this.#read);
    if (result !== allowed) this.#results.push(result);
    forEachChild(node, this.#visit);
  };

  readonly #read: ReadVariable = (name) => {
    if (name === objectNameVariable) return this.#objectName;
    const { secretText } = this.#context;
    const isSecret = secretName.test(name) || this.#isSignIn(name);
    if (isSecret && secretText === undefined)
      this.#results.push(review('credentials', `$${name} may contain a credential.`));
    if (name === 'IFS') return ' ';
    if (name === 'HOME') return '~';
    if (shellControlledVariable.test(name)) return unknownText;
    const inherited = (isSecret && secretText) || this.#environmentValue;
    if (!this.#variables.has(name))
      this.#variables.set(name, this.#context.exported.has(name) ? unknownText : inherited);
    const value = this.#variables.get(name) ?? unknownText;
    this.#nodeCount += value.length;
    return this.#nodeCount > maxNodes ? unknownText : value;
  };

  #assign(name: string, value: string): void {
    if (specialVariable.test(name) || serverVariable.test(name) || !/^\w+$/.test(name))
      this.#checkEnvironment(name, value);
    // In a loop, commands that were already checked would see the new value.
    if (this.#variables.has(name)) this.#results.push(review('dynamic', `$${name} changes while the script runs.`));
    this.#variables.set(name, value.length > maxValueLength ? unknownText : value);
  }

  #isSignIn(name: string): boolean {
    return this.#context.secretText !== undefined && passwordVariable.test(name);
  }

  #checkEnvironment(name: string, value: string): void {
    if (this.#isSignIn(name) && value === this.#context.secretText) return;
    this.#results.push(checkEnvironment(`${name}=${value}`, this.#context.trustedServers));
  }

  #export(assignment: string): void {
    const [name = ''] = assignment.split('=', 1);
    const value = assignment.slice(name.length + 1);
    if (!labelVariable.test(name)) this.#checkEnvironment(name, value);
    this.#assign(name, value);
    this.#context.exported.add(name);
  }

  #visitLoop({ name, wordlist = [], body }: For): void {
    wordlist.forEach(this.#visit);
    const values = [...new Set(wordlist.flatMap((word) => this.#expandArgument(word)))];
    this.#assign(name.value, unknownText);
    for (const value of values.length > 0 ? values : [wordlist.length > 0 ? identifier : unknownText]) {
      this.#variables.set(name.value, value.length > maxValueLength ? unknownText : value);
      this.#visit(body);
    }
    this.#variables.set(name.value, unknownText);
  }

  #connectPipes(commands: readonly SyntaxNode[]): void {
    let output: string | undefined;
    for (const command of commands) {
      if (output !== undefined) this.#inputs.set(command, output);
      const isEcho = command.type === 'Command' && command.name?.value === 'echo';
      const text = isEcho ? this.#expandCommand(command).slice(1).join(' ') : unknownText;
      output = /^-|\\/.test(text) ? unknownText : text;
      if (text === '-n') output = '';
    }
  }

  /** Whether an assignment takes a client's password from a file, which is then not printed. */
  #readsPasswordFile({ name, value }: Assignment): boolean {
    return this.#isSignIn(name) && value.type === 'Word' && readsOneFile.test(value.text);
  }

  #expandAssignment(assignment: Assignment): string {
    if (this.#readsPasswordFile(assignment)) return this.#context.secretText ?? unknownText;
    const { value, append, index } = assignment;
    return value.type === 'Word' && !append && !index ? expandWord(value, this.#read).join(' ') : unknownText;
  }

  #expandArgument(word: Word): string[] {
    const fields = expandWord(word, this.#read);
    if (hasUnquotedGlob(word, this.#read)) for (const field of fields.filter(isBareGlob)) this.#globs.add(field);
    return fields;
  }

  #expandCommand({ name, args }: Command): string[] {
    const words = name ? this.#expandArgument(name) : [];
    for (const word of args) {
      if (word.type === 'Word') words.push(...this.#expandArgument(word));
      else words.push(`${word.name}=${this.#expandAssignment(word)}`);
    }
    return words;
  }

  #checkCommand(command: Command): GuardResult {
    const words = this.#expandCommand(command);
    for (const item of command.prefix) {
      if (item.type !== 'Assignment') continue;
      const value = this.#expandAssignment(item);
      if (words.length > 0) this.#checkEnvironment(item.name, value);
      else this.#assign(item.name, this.#unconditional.has(command) ? value : unknownText);
    }
    if (words[0] === 'read') {
      for (const name of words.slice(1)) if (name !== '-r') this.#assign(name, unknownText);
      return allowed;
    }
    // In a loop, an export would reach commands that were already checked.
    if (isExport(command) && this.#unconditional.has(command)) {
      for (const assignment of words.slice(1)) this.#export(assignment);
      return allowed;
    }
    if (words.length === 0) return allowed;
    return this.#context.checkInvocation({
      words,
      input: this.#getInput(command)?.replaceAll(objectName, unknownText),
      globs: this.#globs,
      assumesUnsetVariables: this.#environmentValue === '',
    });
  }

  #getInput(command: Command): string | undefined {
    const redirect = command.redirects.findLast(
      ({ operator, descriptor }) =>
        operator.startsWith('<') || (descriptor?.type === 'FileDescriptor' && descriptor.value === 0),
    );
    if (redirect === undefined) return this.#inputs.get(command);
    if (redirect.type === 'Redirect' && !redirect.descriptor && redirect.target?.text === '/dev/null') return '';
    if (redirect.type === 'Redirect' || redirect.descriptor) return unknownText;
    if (redirect.type === 'HereString') return redirect.target && expandWord(redirect.target, this.#read).join(' ');
    const { parts, text } = redirect.body;
    if (!redirect.delimiter?.quoted && text.includes('\\')) return unknownText;
    return parts ? expandQuoted(parts, this.#read) : text;
  }
}

/** Whether a command is `export NAME=value`, without options or words that expand to names. */
const isExport = ({ name, args }: Command): boolean =>
  name?.text === 'export' && args.length > 0 && args.every(({ type }) => type === 'Assignment');

const evaluatesText = review('dynamic', 'Bash evaluates text here that is known only at run time.');

/** Classifies the constructs other than program calls that can have an effect. */
function checkSyntax(node: SyntaxNode, read: ReadVariable): GuardResult {
  // Bash runs command substitutions inside array subscripts wherever it expects a number.
  const checkNumber = (text: string) => (/^-?\d*$/.test(text) ? allowed : evaluatesText);
  switch (node.type) {
    case 'Script':
      return node.errors?.[0] ? review('syntax', `Invalid shell syntax: ${node.errors[0].message}.`) : allowed;
    case 'Redirect':
      return checkRedirect(node, read);
    case 'Statement':
      return node.background ? review('background', 'The command leaves a process running.') : allowed;
    case 'Function':
      if (calls(node.body, node.name.value)) return refuse('fork-bomb', 'A recursive function can exhaust the host.');
      return review('function', 'A function can replace a read-only command.');
    case 'While':
      return calls(node, 'read') || calls(node, 'sleep') ? allowed : review('busy-loop', 'The loop never pauses.');
    case 'Coproc':
    case 'Select':
    case 'ArithmeticFor':
    case 'ArithmeticCommandExpansion':
    case 'ArrayValue':
    case 'FileDescriptorVariable':
      return evaluatesText;
    case 'Assignment':
      return node.index ? evaluatesText : allowed;
    case 'AnsiCQuoted':
      if (node.text.includes('\\\n')) return continuesWord;
      return node.text.includes("\\'") ? review('syntax', 'Shells disagree on where this string ends.') : allowed;
    case 'CommandExpansion':
    case 'ProcessSubstitution':
      return node.script ? allowed : evaluatesText;
    case 'ArithmeticWord':
      return checkNumber(/^\$?[a-z_]\w*$/i.test(node.value) ? read(node.value.replace('$', '')) : node.value);
    case 'TestUnary':
      return node.operator === '-v' ? evaluatesText : allowed;
    case 'TestBinary':
      if (!/^-(eq|ne|[lg][te])$/.test(node.operator)) return allowed;
      return checkNumber([node.left, node.right].flatMap((word) => expandWord(word, read)).join(''));
    case 'SimpleExpansion':
      // The operand of another expansion is not expanded, but it can print a variable.
      read(node.text.slice(1));
      return allowed;
    case 'ParameterExpansion':
      read(node.parameter);
      // Bash may remove the quotes in an operand before it expands it, which turns `"$"(` into a substitution.
      if (/['"]/.test(node.text) && /[$`]/.test(node.text.slice(1))) return evaluatesText;
      return node.prefix === '!' || node.index || /^:$|[@=]/.test(node.operation?.operator ?? '')
        ? evaluatesText
        : allowed;
    default:
      return allowed;
  }
}

function checkRedirect({ operator, target }: Redirect, read: ReadVariable): GuardResult {
  const path = target ? expandWord(target, read).join(' ') : unknownText;
  if (path.includes(unknownText) || (operator.startsWith('<') && path.includes(objectName)))
    return review('dynamic', 'The redirection target is known only at run time.');
  if (operator.endsWith('&') && /^(\d+|-)$/.test(target?.text ?? '')) return allowed;
  return operator === '<' ? checkReadPath(path) : checkWritePath(path);
}

function isTooDeep(node: SyntaxNode, depth = 0): boolean {
  if (depth > maxDepth) return true;
  let found = false;
  forEachChild(node, (child) => {
    found ||= isTooDeep(child, depth + 1);
  });
  return found;
}

function calls(node: SyntaxNode, name: string): boolean {
  let found = node.type === 'Command' && node.name?.value === name;
  forEachChild(node, (child) => {
    found ||= calls(child, name);
  });
  return found;
}
