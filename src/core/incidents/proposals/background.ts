import { splitFindings } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { loadAlertQueries } from '../../diagnosis/alert-query/collect.ts';
import { getDataset } from '../../learning/fixes.ts';
import { listSolutions } from '../../learning/graph.ts';
import { listSpentFixes } from '../../learning/spent-fixes.ts';
import { recallUserFixes } from '../../learning/user-fixes.ts';
import type { Background } from '../../llm/investigation/context.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { incidentPartition, keys, prefixes } from '../../platform/store/keys.ts';
import { loadItem, loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { emptyReasoning } from './citations.ts';

/** Loads what a model is told besides the evidence: the alerts, retrieved documents, and what was tried before. */
export async function loadBackground(store: Store, incident: Incident): Promise<Background> {
  const { tenant, id, project, namespace, workload, diagnosis } = incident;
  const [alerts, alertQueries, retrieved, known, spentFixes] = await Promise.all([
    loadItems(store, schemas.alert, incidentPartition(tenant, id), prefixes.alert),
    loadAlertQueries(store, incident),
    loadItem(store, schemas.reasoning, keys.reasoning(tenant, id)),
    listSolutions(store, { tenant, dataset: getDataset(incident), project }),
    listSpentFixes(store, incident),
  ]);
  // The cause is not known yet, so earlier fixes of the same workload are relevant too.
  const solutions = known.filter(
    ({ cause, recent }) =>
      splitFindings(diagnosis?.findings).some((finding) => finding.cause.id === cause) ||
      recent.some(({ resource }) => resource.namespace === namespace && resource.name === workload),
  );
  return {
    alerts: alerts.map(({ value }) => value.alert),
    alertQueries,
    knowledge: { ...(retrieved?.value ?? emptyReasoning), solutions },
    userFixes: await recallUserFixes(store, incident),
    hint: incident.correction?.likelyCause,
    spentFixes,
  };
}
