import { compareByTime } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Episode } from '../../contracts/learning/episode.ts';
import { loadClusterState } from '../diagnosis/collect/load.ts';
import { openResource } from '../incidents/collect/readers.ts';
import { loadRemediations, requireIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { findManualChanges, toManualEpisode } from '../learning/manual-fix.ts';
import { buildLearning, loadEpisodes } from '../learning/memory.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineStep, type StepPorts } from './step.ts';

const id = 'record-manual-fix';
const maxFindings = 20;
/** The newest evidence may already show the fix, if a user investigated again. */
const maxEvidence = 3;

/** After an escalated incident has closed, records what a human changed to fix it. */
export const recordManualFix = defineStep({
  id,
  name: 'Record manual fix',
  input: StepInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const settings = (await ports.settings.read(tenant, 'learning')).value;
    const own = await loadEpisodes(store, tenant, incident);
    const found = await findManualFixes(ports, (await requireIncident(store, input)).value, now);
    // A change that Mendgate made and left in place is not a manual fix.
    const episodes = found.filter(
      ({ fix }) => !own.some((item) => item.fix.hash === fix.hash && item.outcome !== 'not_run'),
    );
    for (const episode of episodes)
      await commit(store, { tenant, incident, receipt: `${id}#${episode.id}` }, async () => ({
        output: null,
        writes: (await buildLearning(store, episode, settings, id)).writes,
        log: [buildSystemEntry(id, now, 'manual_fix_recorded', episode.id, { message: episode.observation.message })],
      }));
    return { recorded: episodes.length };
  },
});

async function findManualFixes(ports: StepPorts<typeof id>, incident: Incident, now: string): Promise<Episode[]> {
  const pk = incidentPartition(incident.tenant, incident.id);
  const findings = (await loadItems(ports.store, schemas.finding, pk, prefixes.finding)).slice(0, maxFindings);
  const evidence = (await loadItems(ports.store, schemas.evidence, pk, prefixes.evidence)).map(({ value }) => value);
  // Probed services have no cluster objects to compare.
  if (findings.length === 0 || incident.source === 'probe') return [];
  // The evidence from before an undo would make it look like a user's fix.
  const remediations = await loadRemediations(ports.store, incident);
  if (remediations.some(({ value }) => value.source.type === 'undo' && value.outcome === 'unverified')) return [];
  const reader = await openResource(ports, incident, { session: incident.id, at: now });
  const fixed = await reader.collect(incident.namespace === undefined ? {} : { namespace: incident.namespace });
  for (const { sha256 } of evidence.sort((a, b) => compareByTime(b, a)).slice(0, maxEvidence)) {
    const broken = await loadClusterState(ports.objects, sha256);
    const episodes = findings.flatMap(({ value: { analysis } }) => {
      const changes = findManualChanges(analysis, broken, fixed);
      return changes.length === 0
        ? []
        : [toManualEpisode({ ...incident, isSimulated: reader.isSimulated }, analysis, changes, now)];
    });
    if (episodes.length > 0) return episodes;
  }
  return [];
}
