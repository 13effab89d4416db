import { getAwsAction, invertChange } from '../../contracts/aws/changes.ts';
import type { CommandCall, RequestTarget } from '../../contracts/aws/resource-types/action.ts';
import type { AwsStep } from '../../contracts/remediation/step.ts';
import type { CommandLocation } from './location.ts';
import { describeStale, formatJson, formatScript, formatWords, requireOutput } from './shell.ts';

/** Converts the name of an AWS operation or parameter to that in the AWS CLI. */
export const toCliName = (name: string): string =>
  name.replace(/(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, '-').toLowerCase();

/** Formats a call of the AWS CLI. The Region comes last, because the last occurrence of an option counts. */
export const formatAws = (region: string | undefined, ...args: string[]): string =>
  formatWords('aws', ...args, ...(region ? ['--region', region] : []));

/** Joins statements, and makes them refuse to run with the credentials of another AWS account. */
export function requireAccount(
  { account, region }: Pick<CommandLocation, 'account' | 'region'>,
  ...statements: string[]
): string {
  if (account === undefined) return statements.length === 1 ? statements.join() : formatScript(...statements);
  const read = formatAws(region, 'sts', 'get-caller-identity', '--query', 'Account', '--output', 'text');
  return formatScript(
    requireOutput(read, formatWords(account), `Sign in to AWS account ${account} first.`),
    ...statements,
  );
}

/** Renders the request that Mendgate would send for a change or its undo, after the calls that its action needs first. */
export function renderAwsStep(
  { ref, arn, change: planned, present = {} }: AwsStep,
  direction: 'forward' | 'rollback',
  location: CommandLocation,
): string | undefined {
  const change = direction === 'forward' ? planned : invertChange(planned);
  if (change === undefined) return undefined;
  const action = getAwsAction(change.action);
  const state = { ...present, kind: ref.kind, arn } as RequestTarget['state'];
  const target = { ...ref, state, settings: present };
  const calls = action.listCommandCalls(change, target);
  const request = action.buildRequest(change, target);
  const saved = calls.flatMap(({ saveAs }) => (saveAs !== undefined && saveAs in request.input ? saveAs : []));
  const region = ref.region ?? location.region;
  const write = formatCall({ ...request, uses: Object.fromEntries(saved.map((name) => [name, name])) }, region);
  return requireAccount(
    { account: ref.account ?? location.account, region },
    ...calls.map((call) => formatStatement(call, region, ref.name)),
    // A response can have secrets, such as the variables of a function.
    `\n${write} >/dev/null &&`,
    "  echo 'AWS accepted the change.'",
  );
}

const toVariable = (name: string): string => toCliName(name).replaceAll('-', '_');

function formatStatement(call: CommandCall, region: string | undefined, name: string): string {
  const { query, filter, saveAs, mustBe } = call;
  const format = filter === undefined && mustBe !== true ? 'text' : 'json';
  const output = [...(query ? ['--query', query] : []), ...((saveAs ?? mustBe) ? ['--output', format] : [])];
  const command = formatCall(call, region, ...output) + (filter ? ` |\n  ${formatWords('jq', '-cSe', filter)}` : '');
  if (mustBe !== undefined)
    return requireOutput(command, mustBe === true ? 'true' : `"$${toVariable(mustBe)}"`, describeStale(name));
  return `${saveAs === undefined ? command : `${toVariable(saveAs)}=$(${command})`} || exit`;
}

/** The CLI would take such a value for an option, or for the name of a local file to send. */
const isMisread = (value: unknown): boolean => typeof value === 'string' && /^(?:-|fileb?:\/\/)/.test(value);

function formatCall({ service, operation, input, uses = {} }: CommandCall, region?: string, ...output: string[]) {
  const given = Object.entries(input).filter(([name, value]) => value !== undefined && !(name in uses));
  const options = given.some(([, value]) => isMisread(value))
    ? ['--cli-input-json', formatJson(Object.fromEntries(given))]
    : given.flatMap(([name, value]) => toOption(name, value));
  const variables = Object.entries(uses).map(([name, saved]) => `--${toCliName(name)} "$${toVariable(saved)}"`);
  return [
    formatAws(region, service, ...toCliName(operation).split(' ')),
    ...[formatWords(...options), ...variables].filter(Boolean),
    ...(output.length > 0 ? [`\\\n    ${formatWords(...output)}`] : []),
  ].join(' ');
}

function toOption(name: string, value: unknown): string[] {
  if (typeof value === 'boolean') return [`--${value ? '' : 'no-'}${toCliName(name)}`];
  return [`--${toCliName(name)}`, typeof value === 'object' ? formatJson(value) : String(value)];
}
