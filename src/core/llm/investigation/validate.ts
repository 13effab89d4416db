import { Json } from '../../../contracts/common/json.ts';
import { isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import { normalizeLine } from '../../../contracts/common/text.ts';
import type { AnalysisResult, Resolution, SuggestedAction } from '../../../contracts/diagnosis/diagnosis.ts';
import { listCheckedCommands } from '../../../contracts/diagnosis/diagnosis.ts';
import { formatObjectRef } from '../../../contracts/kubernetes/core.ts';
import type { Observation, ProposedFinding, RuleFixOpinion } from '../../../contracts/llm/investigation.ts';
import { getAwsCause } from '../../diagnosis/causes/aws/registry.ts';
import { getCause } from '../../diagnosis/causes/registry.ts';
import { listDifferences } from '../../diagnosis/changes/differences.ts';
import { describeFailure } from '../../diagnosis/changes/failures.ts';
import { findPodFailure, llmAnalyzer } from '../../diagnosis/llm-precondition.ts';
import { computeFailureStats } from '../../evidence/cluster/failure-stats.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { type AcceptedFix, checkFix } from '../fixes/check-fix.ts';
import { findObject } from '../fixes/links.ts';
import { getSurroundings, listAffected, resolveObject } from '../fixes/targets.ts';
import { checkQuote, toQuotation } from './quotations.ts';
import { isInReadScope } from './reads/scope.ts';
import type { InvestigationSubject } from './subject.ts';

/** A model's finding that passed validation, with the actions that did. */
export interface AcceptedFinding {
  analysis: AnalysisResult;
  actions: SuggestedAction[];
  /** The other workloads that must recover. */
  affected: Resource[];
  resolution?: Resolution;
  ruleFixes?: RuleFixOpinion[];
}

/** A model's own estimate is not calibrated, so it is never reported as higher than this. */
export const maxLlmConfidence = 0.7;

/**
 * Checks the citations, objects and actions of a model's findings.
 *
 * @returns At most one finding per object, and a sentence for each finding or action that was rejected.
 */
export function validateFindings(
  findings: readonly ProposedFinding[],
  observations: readonly Observation[],
  subject: InvestigationSubject,
): { accepted: AcceptedFinding[]; problems: string[] } {
  const accepted = new Map<string, AcceptedFinding>();
  const problems: string[] = [];
  for (const finding of findings) {
    const ref = resolveObject(finding.object, subject);
    const label = formatObjectRef(ref);
    if (accepted.has(label)) continue;
    const problem = checkObject(ref, observations, subject) ?? checkCitations(finding, observations);
    if (problem !== undefined) {
      problems.push(`The LLM's finding on ${label} was rejected: ${problem}.`);
      continue;
    }
    const { refusals, ...result } = buildFinding(finding, ref, observations, subject);
    problems.push(...refusals);
    const ruleFixes = (finding.ruleFixes ?? []).map((item) => ({ ...item, reason: sanitizeReply(item.reason) }));
    accepted.set(label, { ...result, ruleFixes });
  }
  return { accepted: [...accepted.values()], problems };
}

function checkObject(
  ref: Resource,
  observations: readonly Observation[],
  subject: InvestigationSubject,
): string | undefined {
  const { scope } = subject;
  if (isAwsResource(ref)) return ref.account === undefined ? 'the resource is not in the evidence' : undefined;
  if (ref.namespace !== undefined && !isInReadScope(scope, ref.namespace))
    return scope.namespace === undefined ? 'it is outside the project' : `it is outside namespace ${scope.namespace}`;
  const { cluster } = getSurroundings(subject);
  const wasChanged = listDifferences(cluster, ref.namespace).some(
    ({ target }) => toTargetKey(target) === toTargetKey(ref),
  );
  if (wasChanged || findObject(cluster, ref) !== undefined) return undefined;
  // The agent can read kinds that the analyzers do not collect.
  // The scope of a custom kind is not known here, so its object may have no namespace.
  const labels = [ref, { ...ref, namespace: undefined }].map(formatObjectRef);
  const startsWithRef = (line: string) => labels.includes(line.split(' ', 1)[0] ?? '');
  const wasRead = observations.some(
    ({ type, from, text }) =>
      type === 'cluster' && (from.startsWith(`list ${ref.kind} `) ? text.split('\n') : [from]).some(startsWithRef),
  );
  return wasRead ? undefined : 'the object is not in the evidence';
}

/** Returns why the statements are not supported by literal quotes from the observations, if they are not. */
export function checkCitations(
  { statements }: Pick<ProposedFinding, 'statements'>,
  observations: readonly Observation[],
): string | undefined {
  const [problem] = statements.flatMap((statement, index) => checkQuote(statement, index, observations) ?? []);
  if (problem !== undefined) return problem;
  const citesCluster = observations.some(
    ({ id, type }) => type === 'cluster' && statements.some(({ observation }) => observation === id),
  );
  return citesCluster ? undefined : 'it cites no evidence from the cluster';
}

/** Makes a model's text safe to store and to print next to an approval prompt. */
export const sanitizeReply = (text: string): string => normalizeLine(redactText(text), 1000);

function buildFinding(
  finding: ProposedFinding,
  ref: Resource,
  observations: readonly Observation[],
  subject: InvestigationSubject,
): AcceptedFinding & { refusals: string[] } {
  const citations = finding.statements.flatMap((statement) =>
    observations
      .filter(({ id }) => id === statement.observation)
      .map(({ from, type, text }) => ({ ...statement, from, type, original: text })),
  );
  const stated: AnalysisResult = {
    ...llmAnalyzer,
    facts: {},
    failureStats: { restarts: 0, longestGapSeconds: 0 },
    object: ref,
    cause: {
      id: (isAwsResource(ref) ? getAwsCause : getCause)(finding.cause)?.id ?? 'llm.other',
      title: sanitizeReply(finding.title),
    },
    confidence: Math.min(finding.confidence, maxLlmConfidence),
    evidence: citations.map(({ from, text, quote, original }) => ({
      from: sanitizeReply(from),
      message: `"${sanitizeReply(quote)}" (LLM: ${sanitizeReply(text)})`,
      quotation: toQuotation({ from, text: original }, redactText(quote)),
    })),
  };
  const fixes: AcceptedFix[] = [];
  const refusals: string[] = [];
  for (const proposed of finding.actions) {
    // Approvers select an alternative by its action ID.
    if (fixes.some(({ call }) => call.id === proposed.action)) continue;
    const result = checkFix(proposed, stated, subject);
    const label = `${proposed.action} on ${formatObjectRef(proposed.target ? resolveObject(proposed.target, subject) : ref)}`;
    if ('refused' in result)
      refusals.push(sanitizeReply(`The LLM's action ${label} was rejected: ${result.refused.replace(/\.$/, '')}.`));
    else fixes.push(result);
  }
  const workloads = listAffected([ref, ...fixes.flatMap(({ call }) => call.target ?? [])], subject);
  const accepted = {
    analysis: addFixes(stated, fixes, workloads, getSurroundings(subject).cluster),
    actions: fixes.map(({ call, title }) => ({ ...call, message: title, executable: call.inputs === undefined })),
    affected: workloads.filter((workload) => toTargetKey(workload) !== toTargetKey(ref)),
    refusals,
  };
  // The manual steps probably describe the rejected action, and must not ask a user to do it instead.
  return refusals.length > 0 ? accepted : { ...accepted, resolution: sanitizeResolution(finding.resolution) };
}

/** Records what the plans for a finding depend on: the failing workloads, and what was validated of each fix. */
function addFixes(
  analysis: AnalysisResult,
  fixes: readonly AcceptedFix[],
  workloads: readonly Resource[],
  cluster: ClusterState,
): AnalysisResult {
  const failing = workloads.filter((workload) => findPodFailure(cluster, workload) !== undefined);
  const pods = failing
    .flatMap((workload) => findObject(cluster, workload) ?? [])
    .flatMap((object) => describeFailure(cluster, object)?.view.pods ?? []);
  const suspects = fixes.flatMap(({ suspect }) => suspect ?? []);
  const validated = Object.fromEntries(fixes.map(({ call, validated }) => [call.id, validated]));
  return {
    ...analysis,
    facts: { failing: Json.parse(failing), fixes: validated },
    failureStats: computeFailureStats(cluster, pods),
    ...(suspects.length > 0 && { suspects }),
  };
}

function sanitizeResolution({ risk: _estimate, ...resolution }: Resolution): Resolution {
  const sanitize = (lines: string[]) => lines.map((line) => normalizeLine(redactText(line), 400));
  return {
    ...resolution,
    steps: sanitize(resolution.steps),
    commands: sanitize(listCheckedCommands(resolution).map(({ command }) => command)),
    rollbackSteps: sanitize(resolution.rollbackSteps),
    requiresApproval: true,
  };
}
