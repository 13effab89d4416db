import type { AwsEvidence, AwsReference } from '../../contracts/aws/evidence.ts';
import { AwsRef, awsKinds, formatAwsRef } from '../../contracts/aws/resources.ts';
import { FieldDiff } from '../../contracts/changes/change.ts';
import { listOtherParts } from '../../contracts/changes/revert.ts';
import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import { addSeconds, type Instant, parseInstant } from '../../contracts/common/time.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import { formatReference, listChangeReferences, listReferences } from '../actions/aws/references.ts';
import { listCallParts } from '../actions/registry.ts';
import { listOlderCode, migrationTerms } from '../actions/safety/migrations.ts';
import { collectAwsState } from '../diagnosis/aws/collect.ts';
import { attempt, sanitizeEvents } from '../diagnosis/aws/reads.ts';
import type { Aws } from '../platform/ports/aws.ts';

/** A migration runs when a release starts. A change may have been noticed a few minutes after that. */
const migrationSeconds = { before: 300, after: 900 };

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
  const { aws: evidence } = await collectAwsState(aws, { resource, others, at, session });
  if (evidence === undefined) return undefined;
  const references = calls
    .flatMap(({ call, target }) => [
      { object: target, fields: FieldDiff.array().safeParse(call.params.fields).data },
      ...listOtherParts(call),
    ])
    .flatMap(({ object, fields = [] }) =>
      fields
        // If a version is deleted, its layers are set on the function.
        .map((field) => (field.path[0] === 'published' ? { ...field, path: field.path.slice(2) } : field))
        .flatMap(({ path, before, after }) => listReferences(object.kind, { path, before: after, after: before }))
        .map((reference) => ({ object, reference })),
    );
  await lookUpReferences(aws, evidence, references, session);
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
  { steps }: Plan,
  { at, session }: { at: Instant; session: string },
): Promise<AwsEvidence | undefined> {
  const references = steps
    .filter((step) => step.type === 'aws.change')
    .flatMap(({ ref, change }) =>
      listChangeReferences(ref.kind, change).map((reference) => ({ object: ref, reference })),
    );
  // The task definition of a service shows whether it keeps data.
  const services = steps.map(({ ref }) => ref).filter(({ kind }) => kind === awsKinds.service);
  const resources = [...references.map(({ object }) => object), ...services];
  if (resources[0] === undefined) return undefined;
  const others = resources.map((resource) => AwsRef.parse(resource));
  const { aws: evidence } = await collectAwsState(aws, { resource: resources[0], others, at, session });
  if (evidence !== undefined) await lookUpReferences(aws, evidence, references, session);
  return evidence;
}

const maxReferences = 20;

/** Adds to each resource whether what a plan would point it to exists. The safety check names a lookup that failed. */
async function lookUpReferences(
  aws: Aws,
  evidence: AwsEvidence,
  wanted: readonly { object: Resource; reference: AwsReference }[],
  session: string,
): Promise<void> {
  for (const { object, reference } of wanted.slice(0, maxReferences)) {
    const found = evidence.resources.find(({ ref }) => formatAwsRef(ref) === formatAwsRef(object));
    const name = formatReference(reference);
    if (found === undefined || found.references?.[name]) continue;
    const lookup = aws.open(object, 'reader', { session }).then((account) => account.lookUp(found.ref, reference));
    const status = await attempt(evidence, name, lookup);
    if (status !== undefined) found.references = { ...found.references, [name]: status };
  }
}
