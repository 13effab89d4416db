import { copyAsJson } from '../../../contracts/common/json.ts';
import { isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import type { AnalysisResult, SuggestedAction } from '../../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../../contracts/incidents/incident.ts';
import { formatObjectRef } from '../../../contracts/kubernetes/core.ts';
import type { Observation, ProposedFinding } from '../../../contracts/llm/investigation.ts';
import type { Stopgap } from '../../../contracts/remediation/plan.ts';
import { addPeriod, normalizeLine } from '../../../text/text.ts';
import { findAction } from '../../actions/registry.ts';
import { listDifferences } from '../../diagnosis/changes/differences.ts';
import { findPodFailure, llmAnalyzer } from '../../diagnosis/llm-precondition.ts';
import { computeFailureStats } from '../../evidence/cluster/failure-stats.ts';
import { findStages } from '../../evidence/cluster/workloads/stages.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { toCalls } from '../../planning/suggestions.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { findRecommendedCandidate, listCandidates, listShownCandidates } from '../fixes/candidates.ts';
import { type AcceptedFix, checkFix } from '../fixes/check-fix.ts';
import { findObject, getSurroundings, listAffected, resolveObject } from '../fixes/targets.ts';
import { checkMessage, refusedCommand } from '../prose.ts';
import { readConfiguration } from '../unknown-names.ts';
import { checkQuote, toQuotation } from './quotations.ts';
import { isInReadScope } from './reads/scope.ts';
import type { InvestigationSubject } from './subject.ts';

/** A model's finding that passed validation, with its decision. */
export interface AcceptedFinding {
  analysis: AnalysisResult;
  /** Its own plan, if that passed the check. */
  action?: SuggestedAction;
  /** The ID of the candidate that it recommends instead. */
  recommended?: string;
  /** Why it opposes candidates, by their IDs. */
  objections: Map<string, string>;
  /** The workloads that must recover. They include its own object only if its plan targets another. */
  affected: Resource[];
  ruledOut: string[];
  advice?: string;
  estimatedMinutes?: number;
  /** Set if its plan, or the candidate that it recommends, leaves the cause in place. */
  stopgap?: Stopgap;
  /** The steps that remove the cause after a stopgap, if they passed the check. */
  lastingFix?: FindingRecord['lastingFix'];
  /** Why those steps were left out. They are optional, so the stopgap does not wait for their correction. */
  note?: string;
  needsNoAction?: true;
}

/** A model's own estimate is not calibrated, so it is never reported as higher than this. */
export const maxLlmConfidence = 0.7;

/**
 * Checks the citations, object and plan of a model's finding. A statement that cites nothing is left out. If that leaves
 * no evidence from the cluster, the finding is rejected with its plan.
 *
 * @returns What is accepted of it, and a sentence for each part that is rejected. Of a rejected finding, only the
 * `objections` are left.
 */
export function validateFinding(
  proposed: ProposedFinding | null,
  observations: readonly Observation[],
  subject: InvestigationSubject,
): { accepted?: AcceptedFinding; objections?: AcceptedFinding['objections']; problems: string[] } {
  if (proposed === null) return { problems: [] };
  const supported = proposed.statements.filter((statement, index) => !checkQuote(statement, index, observations));
  const finding = supported.length > 0 ? { ...proposed, statements: supported } : proposed;
  const ref = resolveObject(finding.object, subject, observations);
  const problem = checkObject(ref, observations, subject) ?? checkCitations(finding, observations);
  // The reason for a rejection can repeat what the model wrote.
  const cleanProblem = (text: string) => sanitizeReply(checkMessage(text, readConfiguration(subject.clusterState)));
  const objections = listObjections(finding, subject);
  if (problem !== undefined)
    return {
      objections,
      problems: [cleanProblem(`The LLM's finding on ${formatObjectRef(ref)} was rejected: ${problem}.`)],
    };

  const stated = toAnalysis(finding, ref, observations, subject);
  const { candidate, fix, ...decision } = checkDecision(finding, objections, stated, subject);
  const { note, ...lasting } = candidate || fix ? checkLastingFix(finding, stated, subject) : {};
  const problems = decision.problems.map(cleanProblem);
  const workloads = listAffected([ref, ...(fix?.targets ?? [])], subject);
  // Verification checks the target of a plan, which need not be the object of its finding.
  const target = fix?.action.target ?? ref;
  const isPlanRejected = finding.plan.length > 0 && decision.problems.length > 0;
  const accepted = {
    analysis: addFacts(stated, fix, workloads, getSurroundings(subject).cluster),
    ...(fix && { action: { ...fix.action, ...(lasting.stopgap && { stopgap: lasting.stopgap }) } }),
    ...lasting,
    ...(note && { note: cleanProblem(note) }),
    ...(finding.needsNoAction && decision.problems.length === 0 && { needsNoAction: true as const }),
    ...(candidate && { recommended: candidate }),
    ...(finding.estimatedMinutes && !isPlanRejected && { estimatedMinutes: finding.estimatedMinutes }),
    objections,
    affected: workloads.filter((workload) => [ref, target].some((item) => toTargetKey(item) !== toTargetKey(workload))),
    ruledOut: finding.ruledOut.map(sanitizeReply),
  };
  // The advice probably describes the rejected plan, and must not ask a user to do it instead.
  if (!finding.advice || isPlanRejected) return { accepted, problems };
  // Without a plan, the command that was removed from the advice may be the fix.
  if (finding.plan.length === 0 && finding.advice.includes(refusedCommand))
    problems.push("A command was removed from the LLM's advice, because a command can only be a step of its plan.");
  return { accepted: { ...accepted, advice: sanitizeReply(finding.advice) }, problems };
}

/** To say that nothing needs doing is to oppose every fix of the rules. */
function listObjections({ objections, needsNoAction, title }: ProposedFinding, subject: InvestigationSubject) {
  const implied = needsNoAction ? listCandidates(subject).map(({ id }) => ({ candidate: id, reason: title })) : [];
  const stated = objections.flatMap(({ candidate, reason }) => {
    const { ids = [candidate] } = listShownCandidates(subject).find(({ id }) => id === candidate) ?? {};
    return ids.map((id) => ({ candidate: id, reason }));
  });
  return new Map([...implied, ...stated].map(({ candidate, reason }) => [candidate, sanitizeReply(reason)]));
}

/** Checks which plan a finding recommends. To recommend none, it must oppose every plan that the rules propose. */
function checkDecision(
  { plan, needsNoAction, lastingFix, advice }: ProposedFinding,
  objections: ReadonlyMap<string, string>,
  analysis: AnalysisResult,
  subject: InvestigationSubject,
): { candidate?: string; fix?: AcceptedFix; problems: string[] } {
  const isOpposed = (id: string) => objections.has(id);
  const reject = (reason: string) => ({ problems: [`The LLM's plan was rejected: ${addPeriod(reason)}`] });
  if (needsNoAction && (plan.length > 0 || lastingFix)) return reject('it also says that nothing needs doing');
  if (needsNoAction && !advice)
    return { problems: ['The LLM says that nothing needs doing, but gives no advice on what would end the alert.'] };
  if (lastingFix && plan.length === 0) return reject('it names a lasting fix, but no stopgap that comes before it');
  if (plan.length === 0) {
    const open = listShownCandidates(subject).filter(({ id, isProposed }) => isProposed && !isOpposed(id));
    const ids = open.map(({ id }) => id).join(', ');
    return {
      problems: open.length > 0 ? [`The LLM neither recommends a plan nor objects to ${ids} of the rules.`] : [],
    };
  }
  const opposed = plan.find(({ action }) => isOpposed(action));
  if (opposed !== undefined && plan.length === 1) return reject(`it both recommends and opposes ${opposed.action}`);
  const candidate = findRecommendedCandidate(plan, subject);
  if (candidate !== undefined) return { candidate: candidate.id, problems: [] };
  const fix = checkFix(plan, analysis, subject);
  return 'refused' in fix ? reject(fix.refused) : { fix, problems: [] };
}

/** Checks what a finding says about the cause that its plan leaves. Its words stand even if its steps are refused. */
function checkLastingFix(
  { lastingFix }: ProposedFinding,
  stated: AnalysisResult,
  subject: InvestigationSubject,
): Pick<AcceptedFinding, 'stopgap' | 'lastingFix' | 'note'> {
  if (lastingFix === undefined) return {};
  const remainingCause = stated.cause.title.replace(/\.$/, '');
  const stopgap = { remainingCause, lastingFix: sanitizeReply(lastingFix.advice) };
  if (lastingFix.plan.length === 0) return { stopgap };
  const reject = (reason: string) => ({
    stopgap,
    note: `The steps of the LLM's lasting fix were rejected: ${addPeriod(reason)}`,
  });
  const fix = checkFix(lastingFix.plan, stated, subject);
  if ('refused' in fix) return reject(fix.refused);
  const [call] = toCalls(fix.action);
  // A plan that a user asks for is built from its stored call alone.
  if (call === undefined || !fix.action.executable || findAction(call.id) === undefined)
    return reject('they cannot be a runbook, or ask for a value');
  const analysis = addFacts(stated, fix, [], getSurroundings(subject).cluster);
  return { stopgap, lastingFix: { title: fix.action.message ?? call.id, call, analysis } };
}

function checkObject(
  ref: Resource,
  observations: readonly Observation[],
  subject: InvestigationSubject,
): string | undefined {
  const { scope } = subject;
  if (isAwsResource(ref)) return ref.account === undefined ? 'the resource was not read' : undefined;
  if (ref.namespace !== undefined && !isInReadScope(scope, ref.namespace))
    return 'it is outside the scope of the incident';
  const { cluster } = getSurroundings(subject);
  // A plan can create a missing ConfigMap.
  if (ref.kind === 'ConfigMap') return undefined;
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

function toAnalysis(
  finding: ProposedFinding,
  ref: Resource,
  observations: readonly Observation[],
  { diagnosis }: InvestigationSubject,
): AnalysisResult {
  const citations = finding.statements.flatMap((statement) =>
    observations
      .filter(({ id }) => id === statement.observation)
      .map(({ from, type, text }) => ({ ...statement, from, type, original: text })),
  );
  return {
    ...llmAnalyzer,
    facts: {},
    failureStats: { restarts: 0, longestGapSeconds: 0 },
    object: ref,
    cause: {
      id: diagnosis.findings.find(({ cause }) => cause.id === finding.cause)?.cause.id ?? 'llm.other',
      title: sanitizeReply(finding.title),
    },
    confidence: Math.min(finding.confidence, maxLlmConfidence),
    evidence: citations.map(({ from, text, quote, original }) => ({
      from: sanitizeReply(from),
      message: sanitizeReply(quote),
      note: sanitizeReply(text),
      quotation: toQuotation({ from, text: original }, redactText(quote)),
    })),
  };
}

/** Records what the plan for a finding depends on: the failing workloads, and what it edits. */
function addFacts(
  analysis: AnalysisResult,
  fix: AcceptedFix | undefined,
  workloads: readonly Resource[],
  cluster: ClusterState,
): AnalysisResult {
  const failing = workloads.filter((workload) => findPodFailure(cluster, workload) !== undefined);
  const pods = failing
    .flatMap((workload) => findObject(cluster, workload) ?? [])
    .flatMap((object) => findStages(cluster, object)?.view.pods ?? []);
  return {
    ...analysis,
    facts: copyAsJson({ failing, ...fix?.facts }),
    failureStats: computeFailureStats(cluster, pods),
    ...(fix?.suspects.length && { suspects: fix.suspects }),
  };
}
