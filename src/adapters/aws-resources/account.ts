import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { type AwsActionId, getAwsAction } from '../../contracts/aws/changes.ts';
import {
  AwsDescription,
  type AwsReference,
  type ReferenceStatus,
  referencedKinds,
} from '../../contracts/aws/evidence.ts';
import { findResourceType } from '../../contracts/aws/resource-types/registry.ts';
import { type AwsKind, type AwsRef, awsKinds } from '../../contracts/aws/resources.ts';
import { formatIssues, MendgateError, rethrowPostponed } from '../../contracts/common/errors.ts';
import { copyAsJson } from '../../contracts/common/json.ts';
import type { AwsAccount, ReadPacing } from '../../core/platform/ports/aws.ts';
import type { QuotaLimiter } from '../../core/platform/ports/quotas.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';
import { listAlarmContributors, listCompositeAlarms, readAlarmStatus } from './alarm-status.ts';
import { listServiceWorkloads } from './ecs.ts';
import { listFunctionWorkloads } from './lambda.ts';
import { paceRequests } from './pacing.ts';
import { getReader } from './readers.ts';
import {
  type Connection,
  findRefs,
  ignoreNotFound,
  type Listing,
  logger,
  mapError,
  requestHandler,
  type Session,
} from './session.ts';
import type { ShareList } from './shared-lists.ts';
import { listMetricFilters, listMetrics, readAlarm, readMetrics, sampleAlarms, searchLogs } from './telemetry.ts';

const call = <T>(subject: string, request: Promise<T>): Promise<T> =>
  request.catch((error) => Promise.reject(mapError(error, subject)));

/**
 * Opens one Region of an account, which defaults to that of the credentials.
 *
 * @param actions - The only changes that the result may apply.
 * @param reads - Limits the rate of the reads.
 * @throws MendgateError `Forbidden` if the credentials belong to another account.
 */
export async function openAccount(
  { account: expected, region }: { account: string | undefined; region: string },
  connection: Connection,
  actions: readonly AwsActionId[],
  reads?: { limiter: QuotaLimiter; pacing: ReadPacing; share: ShareList },
): Promise<AwsAccount> {
  const base = { ...connection, region, requestHandler, logger, maxAttempts: 2 };
  // Resolved once, so that every request uses the credentials whose account is checked.
  const credentials = await call('AWS credentials', new STSClient(base).config.credentials());
  const paced =
    reads &&
    paceRequests(requestHandler, (region) => reads.limiter.open({ region }, reads.pacing), reads.limiter.timer);
  const config = { ...base, credentials, ...paced };
  const caller = await call('GetCallerIdentity', new STSClient(config).send(new GetCallerIdentityCommand()));
  const account = expected ?? caller.Account ?? '';
  if (caller.Account !== account)
    throw new MendgateError(
      'Forbidden',
      `the resource is in account ${account}, but Mendgate's credentials are for account ${caller.Account}`,
      'Send the alert to a Mendgate deployment in that account.',
    );
  const partition = caller.Arn?.split(':')[1] ?? 'aws';
  const toArn = (service: string, resource: string) => `arn:${partition}:${service}:${region}:${account}:${resource}`;
  const session: Session = { config, toArn, optional: (_, read) => read };
  const listings = new Map<AwsKind, Listing>();
  const listComposites = () =>
    reads?.share([account, region, 'composite alarms'], () => listCompositeAlarms(config)) ??
    listCompositeAlarms(config);
  return {
    id: account,
    describe(ref, settingsRead) {
      const listing = settingsRead?.mayUseList ? listings.get(ref.kind) : undefined;
      return call(formatAwsRef(ref), describe({ config, toArn, settingsRead }, ref, listing));
    },
    async list(kind) {
      const listing = await call(kind, getReader(kind).list(session, kind));
      listings.set(kind, listing);
      return { refs: toRefs(session, kind, listing), isPartial: listing.isPartial };
    },
    listWorkloads: (kind, near) =>
      call(kind, kind === awsKinds.service ? listServiceWorkloads(config, near) : listFunctionWorkloads(config)),
    sampleAlarms: (page) => call('DescribeAlarms', sampleAlarms(config, account, page)),
    listMetrics: (filter) => call('ListMetrics', listMetrics(config, filter)),
    listMetricFilters: (metric) => call('DescribeMetricFilters', listMetricFilters(config, metric)),
    readAlarm: (name, range) => call('CloudWatch', readAlarm(config, name, range)),
    readAlarmStatus: (name, options) =>
      call('CloudWatch', readAlarmStatus(config, name, { ...options, listComposites })),
    listAlarmContributors: (name) => call('DescribeAlarmContributors', listAlarmContributors(config, name)),
    readMetrics: (queries, range) => call('GetMetricData', readMetrics(config, queries, range)),
    listWrites: async (region, range, next) =>
      call('cloudtrail:LookupEvents', (await import('./cloudtrail.ts')).listWrites({ ...config, region }, range, next)),
    searchLogs: async (source, ...search) =>
      source.type === 'executions'
        ? call('Step Functions', (await import('./executions.ts')).searchExecutions(session, source, ...search))
        : call('FilterLogEvents', searchLogs(config, source, ...search)),
    async findStack({ kind, name }, { state }) {
      const id = findResourceType(kind)?.getPhysicalId?.(state) ?? name;
      return call('cloudformation:DescribeStackResources', (await import('./stacks.ts')).findStack(config, kind, id));
    },
    readTags: async (ref, { state }) => call('tags', (await import('./tags.ts')).readTags(config, ref, state)),
    listStackUpdates: async (stack, since) =>
      call('cloudformation:DescribeStackEvents', (await import('./stacks.ts')).listStackUpdates(config, stack, since)),
    lookUp: (ref, reference) => call(reference.name, lookUp(session, ref, reference)),
    async apply(ref, { state, settings = {} }, change, pendingCopy) {
      const { write } = getReader(ref.kind);
      if (!actions.includes(change.action) || write === undefined)
        throw new MendgateError(
          'Forbidden',
          `${change.action} is not enabled`,
          'Add it to awsActions or --aws-action.',
        );
      const request = getAwsAction(change.action).buildRequest(change, { ...ref, state, settings });
      // The SDK would repeat a write whose response was lost, and one that waited for a quota would miss the kill switch.
      const once = { ...session, config: { ...base, credentials, maxAttempts: 1 } };
      const response = await call(formatAwsRef(ref), write(once, request, pendingCopy));
      return 'pendingCopy' in response ? response : undefined;
    },
  };
}

async function lookUp(session: Session, ref: AwsRef, reference: AwsReference): Promise<ReferenceStatus | undefined> {
  const { type, name } = reference;
  const kind = referencedKinds[type];
  if (kind === undefined) return getReader(ref.kind).lookUp?.(session, ref, reference);
  if (type === 'bucket') return (await import('./buckets.ts')).lookUpBucket(session.config, name);
  const found = await describe(
    { ...session, settingsRead: { mayUseList: false, needsDetails: false } },
    { kind, name },
  );
  if (found === undefined || ('status' in found.state && found.state.status === 'DELETING')) return 'absent';
  // Some types are described even if none of their requests has succeeded.
  return found.gaps.length === 0 ? 'active' : undefined;
}

function toRefs(session: Session, kind: AwsKind, { items }: Listing): AwsRef[] {
  return items.flatMap((item) => {
    if (typeof item !== 'string') return item ?? [];
    return item.startsWith('arn:') ? findRefs(session, item).map(({ ref }) => ref) : { kind, name: item };
  });
}

async function describe(
  session: Omit<Session, 'optional'>,
  ref: AwsRef,
  listing?: Listing,
): Promise<AwsDescription | undefined> {
  // These APIs accept an ARN, which can point to another account, and some list everything for an empty name.
  if ([ref.name, ref.namespace].some((name) => name === '' || name?.includes(':')))
    throw new MendgateError(
      'InvalidInput',
      `${formatAwsRef(ref)} is not a valid name`,
      'Check the dimensions of the alarm.',
    );
  const failures: { source: string; error: MendgateError }[] = [];
  const optional: Session['optional'] = (source, read) =>
    read.catch((error) => {
      failures.push({ source: `${source} of ${formatAwsRef(ref)}`, error: mapError(error, 'request failed') });
      return undefined;
    });
  const read = listing?.describe ?? getReader(ref.kind).describe;
  const described = await read({ ...session, optional }, ref).catch(ignoreNotFound);
  if (described === undefined) return undefined;
  for (const { error } of failures) rethrowPostponed(error);
  const throttled = failures.find(({ error }) => error.code === 'Throttled');
  if (throttled && session.settingsRead && described.settings === undefined) throw throttled.error;
  const gaps = failures.map(({ source, error }) => ({ source, reason: `${error.message}. ${error.hint}` }));
  // JSON has no undefined, so this drops the settings that are not set.
  const parsed = AwsDescription.safeParse(copyAsJson({ ...described, gaps }));
  if (parsed.success) return parsed.data;
  throw new MendgateError(
    'Unavailable',
    `unexpected response: ${formatIssues(parsed.error)}`,
    'Try again in a moment.',
  );
}
