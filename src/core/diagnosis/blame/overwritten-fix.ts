// A fault that is back because a deployment has taken back its fix. Reverting that part of the deployment is the same fix.

import { type Change, type FieldDiff, isOwnManager } from '../../../contracts/changes/change.ts';
import { listBlamed, type Suspect } from '../../../contracts/changes/suspect.ts';
import { copyAsJson } from '../../../contracts/common/json.ts';
import { isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import { compareByTime } from '../../../contracts/common/time.ts';
import type { TemporaryFix } from '../../../contracts/diagnosis/earlier-results.ts';
import { toChangeView } from '../../../views/changes/report.ts';
import { summarizeChange } from '../../../views/changes/sentence.ts';
import { nameResource } from '../../../views/common/resource.ts';
import { shortenIncidentId } from '../../../views/incidents/overview.ts';
import { findTarget } from '../../actions/edit.ts';
import { getField, isInEffect } from '../../evidence/changes/revert.ts';
import { isDeployerManager } from '../../evidence/cluster/deployer.ts';
import { isSameTarget } from '../../evidence/format.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { suspectChange } from '../causes/changes/suspect-change.ts';
import type { Graph } from '../graph/graph.ts';
import { type Hypothesis, isSymptomOnly, listOtherTargets } from '../hypothesis.ts';
import { findPodFailure } from '../llm-precondition.ts';
import type { Selection } from '../rank/rank.ts';
import { type Alerting, isAlerting } from '../symptoms.ts';

/** The same failure has had the same values before, and has ended when they were replaced. */
const confidence = 0.9;

/** The part of a recorded change that has taken a fix back. */
type Overwrite = Change & { object: Resource; stack?: string | undefined };

/** Replaces the findings about a failure with the deployment that has overwritten its earlier fix, if there is one. */
export function blameOverwrittenFix(graph: Graph, selection: Selection, alerting: Alerting | undefined): Selection {
  for (const fix of alerting?.earlier?.temporaryFixes ?? []) {
    const [first, ...others] = fix.changes.flatMap((change) => findOverwrite(graph, change) ?? []);
    if (!first || !alerting || !isSameFailure(fix, selection.findings[0], alerting)) continue;
    const { same = [], other = [] } = Object.groupBy(selection.findings, (item) =>
      isExplained(item, fix) ? 'same' : 'other',
    );
    const alerted = fix.resources.filter((resource) => isAlerting(resource, alerting.subjects));
    return { ...selection, findings: [toFinding(graph, fix, [first, ...others], same, alerted), ...other] };
  }
  return selection;
}

/** Finds the latest change since a fix that has set its fields back, unless those were edited again. */
function findOverwrite({ cluster, record }: Graph, fix: TemporaryFix['changes'][number]): Overwrite | undefined {
  const { resource, fields, since } = fix;
  const aws = record.aws?.resources.find(({ ref }) => isSameTarget(ref, resource));
  const recorded = isAwsResource(resource) ? undefined : cluster.signals('changes', resource.namespace);
  const changes = recorded?.is === 'found' ? recorded.items : (aws?.changes ?? []);
  const found = aws ? undefined : findTarget({ cluster, target: resource });
  const object = found && 'object' in found ? found.object : undefined;
  const isPresent = (field: FieldDiff) =>
    aws ? isJsonEqual(getField(aws.settings, field.path), field.after) : isInEffect(object, field);
  const takesBack = ({ before, after }: FieldDiff) =>
    fields.some((field) => isJsonEqual(field.after, before) && isJsonEqual(field.before, after));
  return changes
    .filter((change) => isSameTarget(change.object ?? resource, resource) && change.at > since)
    .filter(({ by }) => !isOwnManager(by))
    .map((change) => ({ ...change, object: resource, diff: change.diff?.filter(takesBack).filter(isPresent) ?? [] }))
    .filter(({ diff }) => diff.length > 0)
    .sort(compareByTime)
    .at(-1);
}

/** The rules must find the earlier cause again or, if they find no cause, the same alert must fire for the same resource. */
function isSameFailure(fix: TemporaryFix, best: Hypothesis | undefined, { firing, subjects }: Alerting): boolean {
  if (best && namesCause(best)) return isExplained(best, fix);
  return firing.some(({ title }) => title === fix.alert) && fix.resources.some((item) => isAlerting(item, subjects));
}

const namesCause = (item: Hypothesis): boolean => !isSymptomOnly(item) && item.analysis.cause.id !== suspectChange.id;

const isExplained = (item: Hypothesis, { causes, resources }: TemporaryFix): boolean =>
  !namesCause(item) ||
  (causes.includes(item.analysis.cause.id) &&
    resources.some((resource) => isSameTarget(resource, item.analysis.object)));

function toFinding(
  { cluster }: Graph,
  { incident, changes }: TemporaryFix,
  overwrites: readonly [Overwrite, ...Overwrite[]],
  replaced: readonly Hypothesis[],
  alerted: readonly Resource[],
): Hypothesis {
  const [{ object, diff, at, by, revision, commit, stack }, ...others] = overwrites;
  const suspect: Suspect = {
    ...{ object, fields: diff, confidence, reason: 'failing', at, by, revision, commit, stack },
    ...(others.length > 0 && { others: others.map((other) => ({ object: other.object, fields: other.diff })) }),
    // The rest of the deployment stays, so its source cannot be rolled back as a whole.
    isPartial: true,
    undidFix: { incident, stopgap: changes.find(({ stopgap }) => stopgap)?.stopgap },
  };
  const earlier = replaced.map(({ analysis }) => analysis);
  const affected = listOtherTargets([...alerted, ...replaced.flatMap((item) => item.affected)], object);
  const failing = [object, ...affected].filter((target) => findPodFailure(cluster, target) !== undefined);
  const lines = overwrites.map((overwrite) => {
    const change = toChangeView(overwrite);
    const message = summarizeChange(change, { values: 'plain' });
    return { from: nameResource(overwrite.object), role: 'suspect' as const, message, change };
  });
  const isDeployment = (revision ?? stack) !== undefined || isDeployerManager(by ?? '');
  const { id, version } = suspectChange;
  const analysis = {
    ...{ analyzer: id, version, object, confidence },
    cause: {
      id,
      title: `A ${isDeployment ? 'deployment' : 'change'} brought back the fault of incident ${shortenIncidentId(incident)}`,
    },
    evidence: [...lines, ...earlier.flatMap(({ evidence }) => evidence.filter(({ change }) => change === undefined))],
    facts: { failing: copyAsJson(failing) },
    failureStats: earlier[0]?.failureStats ?? { restarts: 0, longestGapSeconds: 0 },
    suspects: [copyAsJson(suspect), ...earlier.flatMap(listBlamed).filter(({ fields }) => !isJsonEqual(fields, diff))],
  };
  return { analysis, affected, urgency: 'outage', decisions: [{ type: 'from-change' }] };
}
