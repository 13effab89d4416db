import type { Json } from '../../../../contracts/common/json.ts';
import type { Incident } from '../../../../contracts/incidents/incident.ts';
import { hasFailed } from '../../../../contracts/learning/episode.ts';
import type { Proposal } from '../../../../contracts/remediation/remediation.ts';
import { getIncidentScope, isInScope } from '../../../../contracts/tenancy/project.ts';
import { getProblem } from '../../../learning/fixes.ts';
import { loadHistory } from '../../../learning/history.ts';
import { loadEpisodes } from '../../../learning/memory.ts';
import { rankPlans } from '../../../learning/rank.ts';
import { loadRejectedFixes } from '../../../learning/rejections.ts';
import { getIncidentVariables, matchRunbooks } from '../../../planning/runbooks/match.ts';
import { listRunbooks } from '../../../planning/runbooks/store.ts';
import type { Store } from '../../../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../../../platform/store/keys.ts';
import { loadItems } from '../../../platform/store/read.ts';
import { schemas } from '../../../platform/store/schemas.ts';
import { loadRemediations } from '../../transitions.ts';
import { draftRunbookProposal, type RunbookDraftOptions, type RunbookPorts } from '../runbook-proposal.ts';
import type { RebuildOptions, RebuildResult } from './rebuild.ts';

const maxCandidates = 5;

/** A user's request to run a runbook. */
interface Request {
  name: string;
  /** The version that the user has read. Another can have been activated since the request was accepted. */
  version?: number | undefined;
  params: Record<string, Json>;
  by: string;
  isDryRun?: boolean | undefined;
}

/**
 * Drafts the requested runbook, or else the best matching one: any with a poor record last, otherwise the most specific
 * first, and then the most successful. A requested runbook is not ranked, so it never inherits autonomy.
 *
 * @returns The proposal, if any, and why other candidates cannot run.
 */
export async function selectRunbook(
  ports: RunbookPorts,
  options: Omit<RunbookDraftOptions, 'runbook'>,
  request?: Request,
): Promise<{ proposal: Proposal | undefined; refusals: string[] }> {
  const refusals: string[] = [];
  const viable = [];
  const tried = request ? [] : await listTriedRunbooks(ports.store, options.incident);
  const candidates = await listCandidates(ports.store, options.incident, request);
  const untried = candidates.filter(({ name, activeVersion }) => {
    const isTried = tried.includes(toStrategy(name, activeVersion));
    if (isTried)
      refusals.push(`version ${activeVersion} of runbook ${name} was skipped, because it was already proposed`);
    return !isTried;
  });
  for (const { conditions = 0, activeVersion: _, ...runbook } of untried.slice(0, maxCandidates)) {
    const draft = await draftRunbookProposal(ports, { ...options, runbook });
    if ('refused' in draft) {
      refusals.push(draft.refused);
      continue;
    }
    const { proposal } = draft;
    if (request?.version !== undefined && request.version !== proposal.plan.runbook?.version)
      return {
        proposal: undefined,
        refusals: [`version ${request.version} of runbook ${request.name} is no longer active`],
      };
    if (request !== undefined) return { proposal, refusals };
    const ranked = rankPlans([{ plan: proposal.plan }], await loadHistory(ports, getProblem(proposal), options));
    refusals.push(...ranked.refusals.map((reason) => `runbook ${runbook.name} was skipped, because ${reason}`));
    const [plan] = ranked.plans;
    if (plan)
      viable.push({ proposal: { ...proposal, plan }, conditions, gain: plan.confidence - proposal.plan.confidence });
  }
  viable.sort((a, b) => Math.min(0, b.gain) - Math.min(0, a.gain) || b.conditions - a.conditions || b.gain - a.gain);
  return { proposal: viable[0]?.proposal, refusals };
}

const toStrategy = (name: string, version: number | undefined): string => `runbook:${name}@${version}`;

/** Builds the same runbook again. If it failed or was rejected, the next match follows, unless a user requested it. */
export async function rebuildFromRunbook(ports: RunbookPorts, options: RebuildOptions): Promise<RebuildResult> {
  const { previous, failure } = options;
  const { runbook, strategy } = previous.plan;
  const isOver = failure?.id === previous.id || previous.status === 'rejected';
  if (runbook && !isOver) return draftRunbookProposal(ports, { ...options, runbook });
  const proposal = strategy && (await selectRunbook(ports, options)).proposal;
  return proposal ? { proposal } : { refused: 'there is no other runbook to try' };
}

/**
 * Lists the strategies that were proposed for an incident without success. Investigating again must be able to reach
 * another runbook or version, or the plan that the rules would make.
 */
async function listTriedRunbooks(store: Store, incident: Incident): Promise<string[]> {
  const remediations = (await loadRemediations(store, incident))
    .map(({ value }) => value)
    .filter(({ outcome }) => ['refused', 'failed', 'rolled_back', 'unverified', 'kept'].includes(outcome));
  const episodes = (await loadEpisodes(store, incident.tenant, incident.id)).filter(
    (episode) => hasFailed(episode) || episode.decision === 'rejected',
  );
  const rejected = (await loadRejectedFixes(store, incident)).flatMap(({ plans }) => plans);
  return [
    ...[...remediations, ...rejected].flatMap(({ runbook }) =>
      runbook ? toStrategy(runbook.name, runbook.version) : [],
    ),
    ...episodes.map(({ strategy }) => strategy),
  ];
}

async function listCandidates(
  store: Store,
  incident: Incident,
  request: Request | undefined,
): Promise<(RunbookDraftOptions['runbook'] & { conditions?: number; activeVersion?: number | undefined })[]> {
  const runbooks = (await listRunbooks(store, incident.tenant)).filter(
    ({ active, limitedTo }) => active !== undefined && isInScope(getIncidentScope(incident), limitedTo),
  );
  if (runbooks.length === 0 && request === undefined) return [];
  const records = await loadItems(
    store,
    schemas.alert,
    incidentPartition(incident.tenant, incident.id),
    prefixes.alert,
  );
  const firing = records.filter(({ value }) => value.resolvedAt === undefined).map(({ value }) => value.alert);
  const matches = matchRunbooks(runbooks, incident, firing);
  if (request !== undefined) {
    const { name, params, by, isDryRun } = request;
    const alert = matches.find((match) => match.name === name)?.alert ?? firing[0] ?? records[0]?.value.alert;
    return [
      {
        name,
        reason: `Requested by ${by}`,
        requestedBy: by,
        given: params,
        ...(isDryRun && { isDryRun }),
        variables: getIncidentVariables(incident, alert),
      },
    ];
  }
  return matches.map(({ name, alert, conditions }) => ({
    conditions,
    name,
    reason: `The alert "${alert.title}" matches runbook ${name}`,
    variables: getIncidentVariables(incident, alert),
    given: {},
    activeVersion: runbooks.find((runbook) => runbook.name === name)?.active?.version,
  }));
}
