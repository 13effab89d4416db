import type { AwsEvidence } from '../../contracts/aws/evidence.ts';
import { findSetting } from '../../contracts/aws/resource-types/registry.ts';
import { AwsRef, awsKinds } from '../../contracts/aws/resources.ts';
import { FieldDiff } from '../../contracts/changes/change.ts';
import { isRevertAction, listOtherParts } from '../../contracts/changes/revert.ts';
import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import { addSeconds, type Instant, parseInstant } from '../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';
import { listStepValues } from '../actions/aws/references.ts';
import { listCallParts } from '../actions/registry.ts';
import { listOlderCode, migrationTerms } from '../actions/safety/migrations.ts';
import { collectAwsState } from '../diagnosis/aws/collect.ts';
import { attempt, sanitizeEvents } from '../diagnosis/aws/reads.ts';
import type { Aws } from '../platform/ports/aws.ts';
import { lookUpReferences } from './aws-references.ts';

/** A migration runs when a release starts. A change may have been noticed a few minutes after that. */
const migrationSeconds = { before: 300, after: 900 };

/** Whether a call or a step can set a number of tasks or concurrent executions, for which their dependencies need room. */
const mayAddClients = (values: object): boolean => /ecs\.scale|concurrency/i.test(JSON.stringify(values));

/**
 * Reads the AWS resources that the findings' actions change, and what a release logged about migrations.
 *
 * @param subject - The resource of the incident, if it is in AWS.
 * @returns Undefined if there is no such resource.
 */
export async function fetchAwsPlanningState(
  aws: Aws,
  findings: readonly Pick<FindingRecord, 'analysis' | 'actions'>[],
  { subject, at, session }: { subject?: Resource; at: Instant; session: string },
): Promise<AwsEvidence | undefined> {
  const calls = findings.flatMap(({ analysis, actions }) =>
    actions.map((call) => ({ call, target: call.target ?? analysis.object })),
  );
  const targets = calls
    .flatMap(({ call, target }) => [target, ...listCallParts(call, target).map((part) => part.target)])
    .filter(isAwsResource);
  const resource = targets[0] ?? subject;
  if (resource === undefined) return undefined;
  const others = targets.flatMap((target) => AwsRef.safeParse(target).data ?? []);
  const withCalls = calls.some(({ call }) => !isRevertAction(call.id) && mayAddClients(call));
  const { aws: evidence } = await collectAwsState(aws, { resource, others, at, session, withCalls });
  if (evidence === undefined) return undefined;
  const writes = calls.flatMap(({ call, target }) => {
    const { fields, stack, at } = call.params;
    const release = { stack: typeof stack === 'string' ? stack : undefined, at: parseInstant(at) };
    const parts = [{ object: target, fields: FieldDiff.array().safeParse(fields).data }, ...listOtherParts(call)];
    return parts.map(({ object, fields = [] }) => ({ ...release, object, fields: fields.map(toRestoredValue) }));
  });
  await lookUpReferences(aws, evidence, writes, session);
  for (const { call, target } of calls) {
    const releasedAt = parseInstant(call.params.at) ?? at;
    const to = addSeconds(releasedAt, migrationSeconds.after);
    const range = { from: addSeconds(releasedAt, -migrationSeconds.before), to: to < at ? to : at };
    const labels = listOlderCode(call, target).map(formatAwsRef);
    for (const found of evidence.resources.filter(({ ref }) => labels.includes(formatAwsRef(ref)))) {
      const search = aws
        .open(resource, 'reader', { session })
        .then((account) =>
          Promise.all(found.logSources.map((item) => account.searchLogs(item, migrationTerms, range))),
        );
      found.logs.push(
        ...sanitizeEvents(
          (await attempt(evidence, `logs of ${formatAwsRef(found.ref)}`, search))?.flatMap(({ events }) => events),
        ),
      );
    }
  }
  return evidence;
}

/** Reads what the safety check needs for a plan that is already built. Returns undefined if it needs nothing. */
export async function fetchAwsStepState(
  aws: Aws,
  { steps, reverses }: Plan,
  { at, session }: { at: Instant; session: string },
): Promise<AwsEvidence | undefined> {
  const writes = steps
    .filter((step) => step.type === 'aws.change')
    .map((step) => ({ object: step.ref, fields: listStepValues(step), stack: reverses?.stack, at: reverses?.at }))
    .filter(({ object, fields }) => fields.some((field) => canRefer(object.kind, field)));
  // The task definition of a service shows whether it keeps data.
  const services = steps.map(({ ref }) => ref).filter(({ kind }) => kind === awsKinds.service);
  const growing = reverses ? [] : steps.filter((step) => step.type === 'aws.change' && mayAddClients(step.change));
  const resources = [...writes.map(({ object }) => object), ...services, ...growing.map(({ ref }) => ref)];
  if (resources[0] === undefined) return undefined;
  const others = resources.map((resource) => AwsRef.parse(resource));
  const { aws: evidence } = await collectAwsState(aws, {
    resource: resources[0],
    others,
    at,
    session,
    withCalls: growing.length > 0,
  });
  if (evidence !== undefined) await lookUpReferences(aws, evidence, writes, session);
  return evidence;
}

/** Adds whether what the resources referred to before their changes still exists, so that no impossible revert is advised. */
export async function addEarlierReferences(
  aws: Aws,
  record: ClusterStateRecord,
  session: string,
): Promise<ClusterStateRecord> {
  if (record.aws === undefined) return record;
  const evidence = { ...record.aws, resources: record.aws.resources.map((resource) => ({ ...resource })) };
  const writes = evidence.resources.flatMap(({ ref, changes }) =>
    changes.map(({ diff = [], stack, at }) => ({ object: ref, fields: diff.map(toRestoredValue), stack, at })),
  );
  await lookUpReferences(aws, evidence, writes, session);
  return { ...record, aws: evidence };
}

/** Inverts a recorded difference. If a version is deleted, its settings are written to the function. */
const toRestoredValue = ({ path, before, after }: FieldDiff): FieldDiff => ({
  path: path[0] === 'published' && path.length > 2 ? path.slice(2) : path,
  before: after,
  after: before,
});

function canRefer(kind: string, { path }: FieldDiff): boolean {
  const { refersTo, namesResources = false } = findSetting(kind, path);
  return refersTo !== undefined || namesResources;
}
