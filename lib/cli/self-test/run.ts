import { ulid } from 'ulid';
import * as z from 'zod';
import { formatIssues, MendgateError } from '../../../src/contracts/common/errors.ts';
import { type ClusterIdentity, clusterIdentities } from '../../../src/contracts/deployment/clusters.ts';
import { CheckWarning } from '../../../src/contracts/deployment/self-test.ts';
import { NamespaceName } from '../../../src/contracts/tenancy/project.ts';
import type { DeployedCluster } from '../../../src/runtime/aws/deployed-clusters.ts';
import { locateDocs } from '../../../src/runtime/local/docs.ts';
import { isRecording } from '../../../src/shared/llm/recording.ts';
import type { FunctionId } from '../../lambda/function-specs.ts';
import { findStack, type Target } from '../target.ts';
import { createAlarmHops, Outputs } from './alarm.ts';
import { checkFunction } from './functions.ts';
import type { Run } from './hop.ts';

type Hop = 'queue' | 'workflow' | 'task token' | 'signing' | 'model' | 'search' | 'email' | 'cluster dry run';

/** What happened at one hop. `hint` is the remedy for a failure. */
export interface HopResult {
  hop: Hop;
  status: 'passed' | 'warning' | 'failed' | 'skipped' | 'not reached';
  message: string;
  hint?: string;
}

const ScopedNamespace = z
  .string()
  .transform((text) => ({ cluster: /^(.*)=/.exec(text)?.[1], name: text.replace(/^.*=/, '') }))
  .pipe(z.object({ cluster: z.union([z.string(), z.undefined()]), name: NamespaceName }));

const Options = z.object({
  /** The mailbox simulator accepts email in the SES sandbox too. */
  email: z.email().default('success@simulator.amazonses.com'),
  namespace: z.array(ScopedNamespace).default([]),
  timeout: z.coerce.number().int().min(1).max(3600).default(300),
});
type Options = z.infer<typeof Options>;

const clusterFunctions: Record<ClusterIdentity, FunctionId> = {
  reader: 'cluster-reader',
  dryRun: 'dry-run',
  executor: 'executor',
};
const signingFunctions: readonly FunctionId[] = ['policy-evaluator', 'executor', 'audit-signer'];
/** About a minute, for a Serverless collection to resume. */
const searchRetries = 30;

/**
 * Tests a deployed stack, and yields each hop's result as soon as it is known. There is one dry run for each cluster.
 *
 * @param input - The options of the command.
 * @throws Error if an option is invalid or the stack is not deployed.
 */
export async function* runSelfTest(target: Target, input: unknown = {}): AsyncGenerator<HopResult> {
  const { aws, context } = target;
  const options = parseOptions(input, context.clusters);
  const outputs = await readOutputs(target);
  const run: Run = { id: `self-test-${ulid()}`, aws, context, timeoutSeconds: options.timeout };
  yield* followAlarm(createAlarmHops(run, outputs));
  yield await runHop('signing', () => joinChecks(signingFunctions.map((id) => checkFunction(run, id))));

  if (context.llm === 'off') yield skip('model', '"llm" is off');
  else if (isRecording(context.llmModel ?? '')) yield skip('model', '"llmModel" is a recording');
  else
    yield await runHop('model', () =>
      joinChecks([checkFunction(run, 'llm-triage'), checkFunction(run, 'llm-investigator')]),
    );
  yield context.openSearch === 'off'
    ? skip('search', '"openSearch" is off')
    : await runHop('search', () => testSearch(run));
  yield context.emailFrom === undefined
    ? skip('email', '"emailFrom" is not set')
    : await runHop('email', () => checkFunction(run, 'stream-consumer', { to: options.email }));
  if (context.clusters.length === 0) yield skip('cluster dry run', '"clusters" is empty');
  for (const cluster of context.clusters) yield await testCluster(run, cluster, options);
}

function parseOptions(input: unknown, clusters: readonly DeployedCluster[]): Options {
  const { data, error } = Options.safeParse(input);
  if (error) throw new Error(`Invalid option: ${formatIssues(error)}`);
  for (const { cluster } of data.namespace)
    if (cluster !== undefined && !clusters.some(({ id }) => id === cluster))
      throw new Error(`--namespace names the cluster "${cluster}", which is not in "clusters".`);
  if (new Set(data.namespace.map(({ cluster }) => cluster)).size < data.namespace.length)
    throw new Error('--namespace takes one namespace for each cluster. Use CLUSTER=NAME for several clusters.');
  return data;
}

async function readOutputs(target: Target): Promise<z.infer<typeof Outputs>> {
  const entries = (await findStack(target))?.Outputs?.map(({ OutputKey, OutputValue }) => [OutputKey, OutputValue]);
  const { data } = Outputs.safeParse(Object.fromEntries(entries ?? []));
  if (data) return data;
  throw new Error(`Stack ${target.context.stack} does not exist or is older than this command. Deploy it first.`);
}

async function* followAlarm(alarm: ReturnType<typeof createAlarmHops>): AsyncGenerator<HopResult> {
  const hops = [
    ['queue', alarm.queue],
    ['workflow', alarm.workflow],
    ['task token', alarm.taskToken],
  ] as const;
  let failed: Hop | undefined;
  for (const [hop, test] of hops) {
    const result: HopResult = failed
      ? { hop, status: 'not reached', message: `the ${failed} failed` }
      : await runHop(hop, test);
    if (result.status === 'failed') failed = hop;
    yield result;
  }
  await alarm.cleanUp().catch((error: Error) => console.warn(`The test item stays in the table: ${error.message}`));
}

/** Indexes first, because a search of an index that does not exist yet tests less. */
async function testSearch(run: Run): Promise<string> {
  const indexing = await checkFunction(run, 'knowledge-worker', {}, searchRetries);
  return `${indexing}; ${await checkFunction(run, 'knowledge-reader', {}, searchRetries)}`;
}

async function testCluster(run: Run, config: DeployedCluster, options: Options): Promise<HopResult> {
  const hop = 'cluster dry run';
  const { id: cluster } = config;
  const findNamespace = (scope?: string) => options.namespace.find((item) => item.cluster === scope)?.name;
  const request = { cluster, namespace: findNamespace(cluster) ?? findNamespace() ?? 'default' };
  const identities = clusterIdentities.filter((identity) => config.kind === 'eks' || config[identity] !== undefined);
  const result = await runHop(hop, () =>
    joinChecks(identities.map((identity) => checkFunction(run, clusterFunctions[identity], request))),
  );
  const message = `${cluster}: ${result.message}`;
  if (result.status === 'passed' && !identities.includes('dryRun'))
    return skip(hop, `${message}, but "dryRun" is not set`);
  return { ...result, message };
}

async function runHop(hop: Hop, test: () => Promise<string>): Promise<HopResult> {
  try {
    return { hop, status: 'passed', message: await test() };
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    if (error instanceof CheckWarning) return { hop, status: 'warning', message };
    const hint =
      error instanceof MendgateError
        ? error.hint
        : `A request with your own credentials failed. See ${locateDocs('docs/guides/deploy-aws.md')} for the permissions.`;
    return { hop, status: 'failed', message, hint };
  }
}

const skip = (hop: Hop, message: string): HopResult => ({ hop, status: 'skipped', message });

/** Waits for all checks, so that the failure that is reported is the first in the list and not the fastest. */
async function joinChecks(checks: readonly Promise<string>[]): Promise<string> {
  const results = await Promise.allSettled(checks);
  const messages = results.map((result) => {
    if (result.status === 'fulfilled') return result.value;
    if (result.reason instanceof CheckWarning) return result.reason.message;
    throw result.reason;
  });
  if (results.some(({ status }) => status === 'rejected')) throw new CheckWarning(messages.join('; '));
  return messages.join('; ');
}
