// Judges what a command does inside a container. It cannot reach the user's machine, so any program may run.

import { formatWords } from '../../../../views/commands/shell.ts';
import type { ActionRefusal } from '../../../actions/action.ts';
import type { Name } from '../../../actions/safety/effects/names.ts';
import { type ScriptFacts, secretText } from '../../../policy/command-guard/inspector.ts';
import { compileGlobs, compilePattern, type ProgramCall, splitWords } from '../../../policy/command-guard/patterns.ts';
import { secretName } from '../../../policy/command-guard/rules/credentials.ts';
import { identifier, unknownText } from '../../../policy/command-guard/words.ts';
import type { InvestigationSubject } from '../../investigation/subject.ts';
import type { KnownNames } from '../known-names.ts';
import { harms, type Judgment, withhold } from './judgment.ts';
import { checkNames, listEvidentNames, toNames } from './names.ts';
import { isPodRead } from './pod-reads.ts';
import { checkStatement, listSqlCautions } from './sql.ts';

/** Compiles a test for calls from the patterns of the guard, by the names of programs. */
function compileForms(forms: Readonly<Record<string, readonly string[]>>): (call: ProgramCall) => boolean {
  const rules = Object.entries(forms).map(([names, patterns]) => ({
    names: compileGlobs(splitWords(names)),
    patterns: patterns.map((pattern) => compilePattern(pattern, 'restricts')),
  }));
  return (call) =>
    rules.some(({ names, patterns }) => names.test(call.name) && patterns.some(({ matches }) => matches(call)));
}

/** The forms that the guard calls destructive, and that are not limited to something that they name. */
const isWholesale = compileForms({
  'redis-cli valkey-cli': ['flushall|flushdb', 'cluster reset|flushslots'],
  rabbitmqctl: ['reset|force_reset|delete_vhost'],
  'mysqladmin mariadb-admin': ['... drop'],
  'dropdb pg_dropcluster pg_resetwal dd shred wipefs blkdiscard mkfs*': ['...'],
  etcdctl: ['del --prefix|--from-key', 'snapshot restore'],
  'mongo mongosh': ['--eval=*dropDatabase*|*.drop(*|*deleteMany({})*|*remove({})*'],
});

const installsCode = compileForms({
  'apt apt-get apk yum dnf microdnf pip* npm yarn gem go cargo composer': ['... install|add|i|require|get'],
  'npx uvx': ['...'],
  git: ['... clone|pull|fetch'],
  'redis-cli valkey-cli': ['module load', 'config set dir|dbfilename'],
  'nc ncat netcat': ['-e|-c|--exec|--sh-exec'],
  socat: ['... exec:*|system:*'],
});

const printsEnvironment = compileForms({ 'env export declare': ['$'], set: ['$ !-e|-u|-o'] });
const isHttpClient = ({ name }: ProgramCall): boolean => name === 'curl' || name === 'wget';
const savesDownload = compileForms({
  curl: ['-o|--output=!/dev/null|-', '-O|--remote-name*'],
  wget: ['!--spider !-O|--output-document=-|/dev/null'],
});
/** These take addresses as operands. */
const isNetworkTool = compileForms({ 'curl wget nc ncat netcat telnet ssh ping dig nslookup host': ['...'] });
/** These would act with the pod's identity, outside the checks of their own arguments. */
const isOwnProgram = compileForms({ 'kubectl k oc helm aws': ['...'] });

/** Judges the words after `--` in `kubectl exec`. */
export function judgePodCommand(
  words: readonly string[],
  subject: InvestigationSubject,
  known: KnownNames,
): Pick<Judgment, 'isRead' | 'cautions'> | ActionRefusal {
  const facts = subject.inspector.inspectScript(formatWords(...words));
  const { calls, statements } = facts;
  if (calls.some(isOwnProgram))
    return { refused: 'kubectl, helm and aws cannot run in a pod: make that program the command of the step' };
  const refusal =
    findHarm(facts, subject) ??
    statements.map((statement) => checkStatement(statement, known)).find(Boolean) ??
    checkNames([...listUsedNames(words, calls), ...toNames('user', calls.flatMap(listCreatedUsers))], known);
  if (refusal !== undefined) return refusal;
  const isDestructive = facts.results.some((result) => result.verdict === 'refuse');
  const cautions = [
    ...statements.flatMap(listSqlCautions),
    ...(isDestructive ? ['It deletes, overwrites or stops something in the container.'] : []),
  ];
  return { isRead: isPodRead(words, facts, subject, known), cautions };
}

function findHarm(facts: ScriptFacts, { inspector }: InvestigationSubject): ActionRefusal | undefined {
  const { calls, results } = facts;
  const hasRule = (rule: string) => results.some((result) => result.rule === rule);
  if (calls.some(({ name, args }) => inspector.isDenied([name, ...args]))) return harms.denylist;
  if (hasRule('too-complex') || hasRule('syntax'))
    return withhold('its script is invalid or too complex to check: split it into simple commands');
  if (hasRule('hidden-code') || calls.some(installsCode) || runsDownload(facts)) return harms.code;
  if (hasRule('credentials') || calls.some((call) => printsEnvironment(call) || printsSecret(call)))
    return harms.credential;
  return calls.some((call) => isWholesale(call) || removesTree(call) || deletesCollection(call))
    ? harms.data
    : undefined;
}

/** The programs that may receive a response, or run beside the request for it. */
const plainPrograms = new Set(splitWords('curl wget jq grep head tail cut sort wc sleep echo printf set true'));

/** Whether a response could be run, now or by a later command. */
function runsDownload({ calls, results }: ScriptFacts): boolean {
  const isInterpreted = ({ name, args, hasInput }: ProgramCall) =>
    /^(?:python[\d.]*|perl|ruby|node|php)$/.test(name) && (hasInput || args.some((word) => word.includes(unknownText)));
  if (calls.some(isInterpreted)) return true;
  if (!calls.some(isHttpClient)) return false;
  const isKept = calls.some(savesDownload) || results.some(({ rule }) => rule.endsWith('-write'));
  return isKept || calls.some(({ name, runsCode }) => !runsCode && !plainPrograms.has(name));
}

/** A client signs in with a credential. The other programs that the guard knows would print it, or an error with it. */
function printsSecret(call: ProgramCall): boolean {
  const { name, args, isKnown, isClient, runsCode, operands } = call;
  if (name === 'printenv') return args.some((word) => secretName.test(word));
  if (/^(?:redis|valkey)-cli$/.test(name))
    return (
      /^(?:echo|ping)$/.test(operands[0]?.text ?? '') && operands.some(({ index }) => args[index]?.includes(secretText))
    );
  const isWrapper = runsCode && !isClient;
  return isKnown && !isClient && !isWrapper && !isHttpClient(call) && args.some((word) => word.includes(secretText));
}

/** The directories whose content a program can create again. */
const disposablePath = /(?:^|\/)\.?(?:tmp|temp|caches?|log)(?:\/|$)|\.(?:log|tmp|lock|pid)$/;

/** Whether a call removes files that it does not name, other than temporary files, caches and logs. */
function removesTree({ name, args, options, operands }: ProgramCall): boolean {
  const isLasting = (path: string) => !disposablePath.test(path) || path.includes('..');
  if (name === 'find') {
    const roots = args.slice(
      0,
      args.findIndex((word) => /^[-(!]/.test(word)),
    );
    const filter = args[args.indexOf('-name') + 1] ?? '';
    const removes = args.includes('-delete') || args.includes('rm');
    return removes && (roots.length === 0 || roots.some(isLasting)) && (isLasting(filter) || !args.includes('-name'));
  }
  if (name !== 'rm') return false;
  const isRecursive = options.some((option) => /^(?:-r|-R|--r.*)$/.test(option.name));
  // A variable can be empty, or any directory.
  const isNamed = (path: string) => !isRecursive && !/[*?[]/.test(path) && !path.includes(unknownText);
  return operands.some(({ text }) => !isNamed(text) && isLasting(text));
}

/** Whether a request deletes everything that matches a pattern, as in the API of a search engine. */
const deletesCollection = (call: ProgramCall): boolean =>
  isHttpClient(call) &&
  call.options.some(({ value }) => value?.toUpperCase() === 'DELETE') &&
  call.operands.some(({ text }) => /\*|\/_all\b/.test(text));

const listCreatedUsers = ({ name, operands: [first, second, third] }: ProgramCall): string[] => {
  if (name === 'rabbitmqctl' && first?.text === 'add_user') return [second?.text ?? ''];
  return first?.text === 'acl' && second?.text === 'setuser' && third?.text !== 'default' ? [third?.text ?? ''] : [];
};

function listUsedNames(words: readonly string[], calls: readonly ProgramCall[]): Name[] {
  const sockets = [...words.join(' ').matchAll(/\/dev\/(?:tcp|udp)\/([^/\s]+)/g)].map(([, host = '']) => host);
  // The expanded arguments show a name that quotes have split.
  const texts = calls.filter(({ runsCode, isClient }) => isClient || !runsCode).flatMap(({ args }) => args);
  const assignments = words.join(' ').match(/\b[A-Z_]*(?:HOST|ADDR|URL|PROXY)\w*=[^\s$]+/gi) ?? [];
  return [
    ...toHosts([...sockets, ...calls.flatMap(listAddresses)]),
    ...listEvidentNames([...texts, ...assignments]),
  ].filter(isNoVariable);
}

/** Lists the hosts that a shell script or a command line certainly connects to, in whatever form it has them. */
export const listScriptHosts = (script: string, { inspector }: InvestigationSubject): Name[] =>
  toHosts(inspector.inspectScript(script).calls.flatMap(listAddresses)).filter(isNoVariable);

const toHosts = (addresses: readonly string[]): Name[] =>
  toNames(
    'host',
    addresses
      .map((address) => /^(?:\w+:\/\/)?(?:[^/?#\\]*@)?([^/:?#]*)/.exec(address)?.[1] ?? '')
      .map((host) => (host.includes(unknownText) ? 'a-computed-address' : host)),
  );

/** The container's own variables are part of its configuration. */
const isNoVariable = ({ text }: Name): boolean =>
  ![identifier, secretText, ''].some((item) => item.toLowerCase() === text);

/** Lists the arguments that are certainly addresses. */
function listAddresses(call: ProgramCall): string[] {
  const { options, operands, isClient } = call;
  const isPort = (text: string | undefined) => /^\d{1,5}$/.test(text ?? '');
  const isAddressOption = (name: string) => (isClient ? /^(?:-h|--host)$/ : /^(?:-x|--proxy|--url)$/).test(name);
  const given = isClient || isHttpClient(call) ? options.filter(({ name }) => isAddressOption(name)) : [];
  const named = operands.filter(({ text, ambiguous }, index) =>
    isNetworkTool(call)
      ? !isPort(text) && (!ambiguous || /^[\w.-]+\.[a-z]+(?:[:/]|$)/i.test(text))
      : isClient && /^(?:replicaof|slaveof|migrate)$/.test(operands[index - 1]?.text ?? '') && text !== 'no',
  );
  return [
    ...given.map(({ value = '' }) => value).filter((value) => !value.startsWith('/')),
    ...named.map(({ text }) => text),
  ];
}
