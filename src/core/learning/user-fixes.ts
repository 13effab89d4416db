// Finds what users did about earlier incidents like this one.

import { compareByTime } from '../../contracts/common/time.ts';
import { splitFindings } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { StrategyUse } from '../../contracts/learning/strategy.ts';
import type { RecalledFix, UserFix } from '../../contracts/learning/user-fix.ts';
import { truncateText } from '../../text/text.ts';
import { getFixNote, undiagnosedCause } from '../../views/incidents/fix-report.ts';
import { toTargetKey } from '../evidence/format.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem, skipUnreadable } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { getSubject, isSimulatedIncident, toProblem } from './fixes.ts';
import { listStrategies } from './graph.ts';
import { loadStrategies } from './memory.ts';

const limits = { findings: 3, candidates: 30, fixes: 3, diffLength: 1000 };

/**
 * Lists the fixes that users ran for the incident's causes or on its resources, whatever their result. Those with both
 * in common come first, and then the newest. Only fixes from the incident's own project are listed.
 */
export async function recallUserFixes(store: Store, incident: Incident): Promise<RecalledFix[]> {
  const recalled: RecalledFix[] = [];
  for (const use of (await listSimilarUses(store, incident)).slice(0, limits.candidates)) {
    const found = await loadFix(store, incident, use);
    if (found && !recalled.some(({ fix }) => isSameFix(fix, found.fix))) recalled.push(found);
    if (recalled.length === limits.fixes) break;
  }
  return recalled;
}

/** A user can report a change that Mendgate has already noticed. */
const isSameFix = (a: UserFix, b: UserFix): boolean =>
  a.incident === b.incident && a.diff === b.diff && (a.title === b.title || b.ranBy === undefined);

async function listSimilarUses(store: Store, incident: Incident): Promise<StrategyUse[]> {
  const scope = { ...incident, isSimulated: isSimulatedIncident(incident) };
  const diagnosed = splitFindings(incident.diagnosis?.findings)
    .slice(0, limits.findings)
    .map(({ cause, object }) => toProblem(scope, cause.id, object));
  const subject = toProblem(scope, undiagnosedCause, getSubject(incident));
  const problems = [...diagnosed, subject];
  // The list of all causes finds the resource's other problems. The narrower records keep its uses for longer.
  const strategies = await Promise.all([
    listStrategies(store, { tenant: subject.tenant, dataset: subject.dataset }),
    ...problems.map((problem) => loadStrategies(store, problem)),
  ]);
  const isHere = ({ cluster, resource }: StrategyUse) =>
    problems.some((problem) => problem.cluster === cluster && toTargetKey(problem.resource) === toTargetKey(resource));
  const uses = strategies.flat().flatMap(({ cause, recent }) =>
    recent
      .filter((use) => use.isByUser && use.incident !== incident.id)
      .map((use) => ({
        use,
        score: 2 * Number(isHere(use)) + Number(diagnosed.some((item) => item.cause === cause)),
      })),
  );
  return [...new Map(uses.map((item) => [item.use.episode, item])).values()]
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score || compareByTime(b.use, a.use))
    .map(({ use }) => use);
}

/** The text comes from the earlier incident's own records, so that it expires and is erased with them. */
async function loadFix(
  store: Store,
  { tenant, project }: Incident,
  use: StrategyUse,
): Promise<RecalledFix | undefined> {
  const [earlier, episode, proposal] = await Promise.all([
    loadItem(store, schemas.incident, keys.incident(tenant, use.incident)).catch(skipUnreadable),
    loadItem(store, schemas.episode, keys.episode(tenant, use.incident, use.episode)).catch(skipUnreadable),
    loadItem(store, schemas.proposal, keys.proposal(tenant, use.incident, use.episode)).catch(skipUnreadable),
  ]);
  if (!earlier || !episode || !proposal || earlier.value.project !== project) return undefined;
  const { incident, at, resource, ranBy, outcome } = episode.value;
  const { plan } = proposal.value;
  const diff = truncateText(plan.diff, limits.diffLength);
  return { fix: { incident, at, resource, title: getFixNote(plan) ?? plan.title, ranBy, outcome, diff }, plan };
}
