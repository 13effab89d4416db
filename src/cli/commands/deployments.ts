import { Option } from 'commander';
import type { DeploymentReport } from '../../contracts/api/changes.ts';
import { awsKinds } from '../../contracts/aws/state.ts';
import { errorCodes, MendgateError } from '../../contracts/common/errors.ts';
import type { JudgedRelease } from '../../contracts/releases/release.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatResource } from '../../views/common/resource.ts';
import { describeVerdict } from '../../views/releases/verdict.ts';
import { type VerdictResult, type VerdictWait, waitForVerdict } from '../client/releases.ts';
import { defineCommand } from '../define-command.ts';
import { parseWholeSeconds } from '../options.ts';
import { listMeasurementBlocks } from '../output/measurements.ts';
import { getFormatOptions, joinBlocks, toBlocks } from '../output/screen.ts';
import { getTerminalWidth, printLine, printStderr, printTable, wrap } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';
import { parsePastTime } from '../run-time.ts';
import type { Session } from '../session.ts';

interface WaitOptions {
  cluster?: string;
  since?: string;
  releaseTimeout: number;
  timeout: number;
}
type ReportOptions = Omit<DeploymentReport, 'workload' | 'version'> & WaitOptions & { wait?: true };
type TargetOptions = { namespace?: string; lambda?: true; ecsCluster?: string };

/** 2 and 3 are the codes of errors. */
const exitCodes = { healthy: 0, worse: 1, not_measured: 4, pending: 3, none: 5 };
const exitNote =
  'Exits with 0 if the release is healthy, 1 if it is worse, 4 if it is not measured, and 5 if there is no new release';

const historyOption = new Option('--cluster <id>', 'Required if there are several. For AWS resources, aws:REGION');
const waitOptions = [
  new Option('--since <time>', 'When the deployment began, as a time or a duration. Only a later release counts'),
  new Option('--release-timeout <seconds>', 'How long a new release may take to appear')
    .argParser(parseWholeSeconds)
    .default(180),
  new Option('--timeout <seconds>', 'How long to wait in all').argParser(parseWholeSeconds).default(3600),
];

const reportCommand = defineCommand({
  usage: 'report <workload> <version>',
  description: 'Add a deployment to the change history',
  options: [
    new Option('-n, --namespace <name>', 'The namespace of the workload').makeOptionMandatory(),
    new Option('--cluster <id>', 'Required if there are several'),
    new Option('--repository <name-or-url>', 'It is read only if an owner has opened it to the project'),
    new Option('--commit <hash>', 'The commit that was built. Without it, the version is looked up as a tag'),
    new Option('--description <text>', 'For example, the title of the commit'),
    new Option('--author <name>', 'Shown beside your own name'),
    new Option('--wait', 'Then wait for the verdict, with the output and exit codes of `deployments wait`'),
    ...waitOptions,
  ],
  examples: ['deployments report cart 1.5.0 -n shop --repository https://github.com/acme/cart --commit 4f2a9c1'],
  async run(session, options: ReportOptions) {
    const { workload, version } = session.args;
    const { wait, since: _since, releaseTimeout: _releaseTimeout, timeout: _timeout, ...fields } = options;
    const reporting = session.client.call('report-deployment', { body: { ...fields, workload, version } });
    const change = await (wait ? reporting.catch(rethrowForWait) : reporting);
    if (change.warning) printStderr(`Warning: ${sanitizeLine(change.warning)}`);
    const resource = { kind: 'Workload', namespace: options.namespace, name: workload } as const;
    return { change, verdict: wait && (await awaitVerdict(session, resource, options)) };
  },
  print: ({ change, verdict }) => (verdict ? printVerdict(verdict) : printLine(sanitizeLine(change.message))),
  toJson: ({ change, verdict }) => verdict ?? change,
});

const waitCommand = defineCommand({
  usage: 'wait <name>',
  summary: 'Wait for the verdict on the release that was just made',
  description: `Wait for the verdict on the release that was just made. ${exitNote}`,
  arguments: { name: { description: 'A workload, Lambda function or ECS service' } },
  options: [
    new Option('-n, --namespace <name>', 'The namespace of a workload').conflicts(['lambda', 'ecsCluster']),
    new Option('--lambda', 'It is a Lambda function').conflicts('ecsCluster'),
    new Option('--ecs-cluster <name>', 'The cluster of an ECS service'),
    historyOption,
    ...waitOptions,
  ],
  examples: ['deployments wait cart -n shop --since 2m', 'deployments wait checkout --lambda --cluster aws:eu-west-1'],
  run: (session, options: WaitOptions & TargetOptions) =>
    awaitVerdict(session, toResource(session.args.name, options), options),
  print: printVerdict,
});

const listCommand = defineCommand({
  usage: 'list',
  description: 'List the releases with their verdicts, newest first',
  options: [
    historyOption,
    new Option('-n, --namespace <name>', 'Only this namespace'),
    new Option('--since <time>', 'A duration such as 30m, 2h or 7d, or a date and time (default: 24h)'),
  ],
  examples: ['deployments list -n shop --since 7d'],
  run: ({ client }, { since, ...location }: { cluster?: string; namespace?: string; since?: string }) =>
    client.call('list-releases', { query: { ...location, from: parsePastTime(since) } }),
  print({ items, from }) {
    if (items.length === 0) return printLine(`No releases since ${formatMinute(from)}.`);
    const rows = items.map((item) => [
      item.id,
      formatMinute(item.at),
      formatResource(item.resource),
      describeVerdict(item),
    ]);
    printTable(
      ['ID', 'TIME', 'RESOURCE', 'VERDICT'],
      rows.map((row) => row.map(sanitizeLine)),
    );
  },
});

const showCommand = defineCommand({
  usage: 'show <release>',
  description: 'Show the verdict on a release, with its measurements',
  arguments: { release: { description: 'An ID from `deployments list`' } },
  examples: ['deployments show 5d41402abc4b2a76b971'],
  run: ({ client, args }) => client.call('get-release', { params: args }),
  print: printRelease,
});

/** The `deployments` commands. */
export const deploymentsCommand = defineCommand({
  usage: 'deployments',
  examples: ['deployments wait cart -n shop', 'deployments report cart 1.5.0 -n shop'],
  commands: [listCommand, showCommand, waitCommand, reportCommand],
});

function toResource(name: string, { namespace, lambda, ecsCluster }: TargetOptions): VerdictWait['resource'] {
  if (namespace !== undefined) return { kind: 'Workload', namespace, name };
  if (ecsCluster !== undefined) return { kind: awsKinds.service, namespace: ecsCluster, name };
  if (lambda) return { kind: awsKinds.function, name };
  throw new MendgateError(
    'InvalidInput',
    `it is not clear what ${name} is`,
    'Add --namespace, --lambda or --ecs-cluster.',
  );
}

/** A pipeline may roll back on exit code 1, so a refused request must not have it. */
function rethrowForWait(error: unknown): never {
  const isRefusal = error instanceof MendgateError && errorCodes[error.code].exitCode === exitCodes.worse;
  throw isRefusal ? new MendgateError('InvalidInput', error.message, error.hint) : error;
}

async function awaitVerdict({ client }: Session, resource: VerdictWait['resource'], options: WaitOptions) {
  const { cluster, releaseTimeout, timeout } = options;
  const progress = new Map([
    ['reading', `Waiting for Mendgate to read ${sanitizeLine(resource.name)}.`],
    ['no_release', `There is no new release yet. Waiting up to ${releaseTimeout} seconds for one.`],
    ['pending', 'Measuring the release.'],
  ]);
  const result = await waitForVerdict(client, {
    cluster,
    resource,
    since: parsePastTime(options.since),
    appearSeconds: releaseTimeout,
    timeoutSeconds: timeout,
    onStage(stage) {
      const line = progress.get(stage);
      if (line !== undefined) printStderr(line);
      progress.delete(stage);
    },
  }).catch(rethrowForWait);
  process.exitCode = exitCodes[result.release?.verdict ?? 'none'];
  return result;
}

function printVerdict(result: VerdictResult): void {
  if (result.release) printRelease(result.release);
  else printLine(wrap(`There is no new release. ${describePrevious(result.previous)}`, getTerminalWidth()).join('\n'));
}

const describePrevious = (release: JudgedRelease | undefined): string =>
  release
    ? `The latest one, ${release.id}, is from ${formatMinute(release.at)}. ${sanitizeLine(describeVerdict(release))} If it is yours, set --since to the time at which your deployment began.`
    : 'No earlier one is known either. The first deployment of a resource has no verdict.';

function printRelease(release: JudgedRelease): void {
  const { id, resource, at, changes, incident, resolvedAt, verification } = release;
  const options = getFormatOptions(true);
  const resolution = resolvedAt ? [`It was resolved at ${formatMinute(resolvedAt)}.`] : [];
  const blocks = [
    ...toBlocks('Verdict', [describeVerdict(release), ...resolution], options),
    ...toBlocks('Changed', [...new Set(changes.map(({ object }) => formatResource(object)))], options),
    ...listMeasurementBlocks(verification, options, verification && [verification.message]),
    ...toBlocks('Incident', incident ? [incident] : [], options),
  ];
  printLine(
    `Release ${id} of ${sanitizeLine(formatResource(resource))} at ${formatMinute(at)}\n\n${joinBlocks(blocks)}`,
  );
}
