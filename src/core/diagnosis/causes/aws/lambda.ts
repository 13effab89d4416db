import * as z from 'zod';
import type { AwsStateOf } from '../../../../contracts/aws/resources.ts';
import { addSeconds, type Instant, toMillis } from '../../../../contracts/common/time.ts';
import { sum, toVersionSuffix } from '../../../evidence/aws/metrics.ts';
import { type AwsView, findRecent, formatEvent, getLatest, getRecent } from '../../../evidence/aws/view.ts';
import type { WithFacts } from '../cause.ts';
import { type AwsDetection, defineAwsCause } from './define.ts';

type LambdaView = AwsView<AwsStateOf<'function'>>;
type Alias = NonNullable<LambdaView['state']['aliases']>[number];
type Calls = { total: number; errors: number };

const explains = /error|fail|duration|timeout|memory|iterator|async|approximate|backlog|deleted/i;
/** Errors that begin later than this after a deployment are not attributed to it. */
const onsetSeconds = 600;

function countCalls(view: AwsView, suffix: string, from: Instant, to = view.at): Calls {
  const count = (metric: string) =>
    sum((view.metrics[metric + suffix] ?? []).filter(({ at }) => at >= from && at < to));
  return { total: count('Invocations'), errors: count('Errors') };
}

/** Counts the invocations of the last five minutes that had any. */
const countRecentCalls = (view: AwsView, suffix = ''): Calls =>
  countCalls(view, suffix, getRecent(view, `Invocations${suffix}`)[0]?.at ?? view.at);

const isFailing = ({ total, errors }: Calls): boolean => errors >= 3 && errors >= 0.05 * total;
const isHealthy = ({ total, errors }: Calls): boolean => total >= 5 && errors <= 0.01 * total;
const formatCalls = ({ total, errors }: Calls): string => `${errors} of ${total} invocations failed`;

function countAliasCalls(view: LambdaView, name: unknown): Calls {
  const alias = view.state.aliases?.find((item) => item.name === name);
  return alias ? countRecentCalls(view, toVersionSuffix(alias.name, alias.version)) : { total: 0, errors: 0 };
}

/** Whether at least half of an alias's recent invocations failed. Fewer errors may be an improvement. */
export function isAliasFailing(view: LambdaView, name: unknown): boolean {
  const { total, errors } = countAliasCalls(view, name);
  return total >= 10 && errors >= total / 2;
}

/** Finds the version that the alias last served before its current one, and how its final minutes went. */
function findPreviousVersion(view: AwsView, alias: Alias) {
  const served = alias.earlierVersions.flatMap((version) => {
    const suffix = toVersionSuffix(alias.name, version);
    const until = view.metrics[`Invocations${suffix}`]?.findLast(({ value }) => value > 0)?.at;
    return until === undefined
      ? []
      : [{ version, until, calls: countCalls(view, suffix, addSeconds(until, -onsetSeconds)) }];
  });
  return served.sort((a, b) => toMillis(b.until) - toMillis(a.until))[0];
}

/** Absent if the function has no alias. */
const deploymentFacts = {
  alias: z.string().optional(),
  version: z.string().optional(),
  lastGoodVersion: z.string().optional(),
};
type BadDeployment = AwsDetection & WithFacts<typeof deploymentFacts>;

function detectBadAlias(view: LambdaView, alias: Alias): BadDeployment | undefined {
  const suffix = toVersionSuffix(alias.name, alias.version);
  const start = view.metrics[`Invocations${suffix}`]?.find(({ value }) => value > 0)?.at;
  const current = countRecentCalls(view, suffix);
  const previous = findPreviousVersion(view, alias);
  if (start === undefined || previous === undefined || !isFailing(current) || !isHealthy(previous.calls))
    return undefined;
  if (!isFailing(countCalls(view, suffix, start, addSeconds(start, onsetSeconds)))) return undefined;
  return {
    confidence: 0.9,
    evidence: [
      `alias ${alias.name} has served version ${alias.version} since ${start}; recently ${formatCalls(current)}`,
      `in the last minutes of version ${previous.version}, ${formatCalls(previous.calls)}`,
    ],
    advice: `Compare version ${alias.version} with version ${previous.version} and deploy a fix`,
    facts: { alias: alias.name, version: alias.version, lastGoodVersion: previous.version },
  };
}

function detectBadUpdate(view: LambdaView): BadDeployment | undefined {
  const { modifiedAt } = view.state;
  if (modifiedAt === undefined || !isFailing(countRecentCalls(view))) return undefined;
  // The minute of the update has invocations of both versions.
  const before = countCalls(view, '', addSeconds(modifiedAt, -3 * onsetSeconds), addSeconds(modifiedAt, -60));
  const after = countCalls(view, '', modifiedAt, addSeconds(modifiedAt, onsetSeconds));
  if (!isHealthy(before) || !isFailing(after)) return undefined;
  return {
    confidence: 0.8,
    evidence: [`updated at ${modifiedAt}; before, ${formatCalls(before)}; after, ${formatCalls(after)}`],
    advice: 'Deploy the previous code and configuration again',
    facts: { alias: undefined, version: undefined, lastGoodVersion: undefined },
  };
}

const badDeployment = defineAwsCause('function', {
  id: 'lambda.errors-since-deployment',
  title: 'Lambda function fails since a deployment',
  explains,
  facts: deploymentFacts,
  fix: {
    action: 'lambda.roll-back-alias',
    derive: (_, { facts: { alias, lastGoodVersion: version } }) =>
      alias === undefined || version === undefined
        ? undefined
        : {
            params: { alias, version },
            source: 'history',
            reason: `Version ${version} was healthy until the alias moved.`,
          },
  },
  detect: (view) =>
    view.state.aliases?.map((alias) => detectBadAlias(view, alias)).find(Boolean) ?? detectBadUpdate(view),
  isRecovered: (view, facts) => isHealthy(countAliasCalls(view, facts.alias)),
});

const throttled = defineAwsCause('function', {
  id: 'lambda.throttled',
  title: 'Lambda function is throttled',
  explains: /throttl|concurren|iterator|async|approximate|backlog|received|deleted/i,
  detect(view) {
    const throttles = sum(getRecent(view, 'Throttles'));
    if (throttles === 0) return undefined;
    const reserved = view.state.reservedConcurrency;
    return {
      confidence: throttles >= 0.01 * countRecentCalls(view).total ? 0.9 : 0.5,
      evidence: [
        `${throttles} recent invocations were throttled, at ${getLatest(view, 'ConcurrentExecutions') ?? 0} concurrent executions`,
        ...(reserved === undefined ? [] : [`reserved concurrency is ${reserved}`]),
      ],
      advice:
        reserved === undefined
          ? "Find the functions that use up the account's concurrency, or request a higher quota"
          : 'Raise the reserved concurrency, unless it protects a dependency or was set to stop the function',
    };
  },
});

const outOfMemory = defineAwsCause('function', {
  id: 'lambda.out-of-memory',
  title: 'Lambda function runs out of memory',
  explains,
  detect(view) {
    const [line] = findRecent(view, 'logs', /OutOfMemory|heap out of memory|\bMemoryError/);
    const calls = countRecentCalls(view);
    if (line === undefined || calls.errors === 0) return undefined;
    return {
      confidence: 0.85,
      evidence: [formatCalls(calls), formatEvent(line)],
      advice: `Raise the memory size from ${view.state.memoryMb} MB`,
    };
  },
});

const timeout = defineAwsCause('function', {
  id: 'lambda.timeout',
  title: 'Lambda function times out',
  explains,
  detect(view) {
    const { timeoutSeconds } = view.state;
    const calls = countRecentCalls(view);
    if (calls.errors === 0 || !getRecent(view, 'Duration').some(({ value }) => value >= timeoutSeconds * 1000))
      return undefined;
    return {
      confidence: 0.75,
      evidence: [`${formatCalls(calls)}, and the longest reached the timeout of ${timeoutSeconds} s`],
      advice: 'Check the latency of what the function calls before you raise the timeout',
    };
  },
});

/** The causes for functions. */
export const lambdaCauses = [badDeployment, outOfMemory, timeout, throttled];
