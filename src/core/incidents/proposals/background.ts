import { splitFindings } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { emptyReasoning } from '../../../contracts/llm/reasoning.ts';
import { loadAlertQueries } from '../../diagnosis/alert-query/collect.ts';
import { getDataset } from '../../learning/fixes.ts';
import { listSolutions } from '../../learning/graph.ts';
import { recallUserFixes } from '../../learning/user-fixes.ts';
import type { Background } from '../../llm/investigation/context.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { loadIncidentDetails } from '../details.ts';

/** Loads what a model is told besides the evidence: the alerts, retrieved documents, the team's words and the earlier plans. */
export async function loadBackground(store: Store, incident: Incident): Promise<Background> {
  const { tenant, project, namespace, workload, diagnosis } = incident;
  const [details, alertQueries, known] = await Promise.all([
    loadIncidentDetails(store, incident),
    loadAlertQueries(store, incident),
    listSolutions(store, { tenant, dataset: getDataset(incident), project }),
  ]);
  // The cause is not known yet, so earlier fixes of the same workload are relevant too.
  const solutions = known.filter(
    ({ cause, recent }) =>
      splitFindings(diagnosis?.findings).some((finding) => finding.cause.id === cause) ||
      recent.some(({ resource }) => resource.namespace === namespace && resource.name === workload),
  );
  return {
    alerts: details.alerts.map(({ alert }) => alert),
    alertQueries,
    userFixes: await recallUserFixes(store, incident),
    knowledge: { ...(details.reasoning ?? emptyReasoning), solutions },
    hint: incident.correction?.likelyCause,
    comments: incident.comments?.latest,
    notes: details.overview.notes,
    plans: details,
  };
}
