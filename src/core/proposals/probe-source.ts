import { toMendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { FindingRecord, Incident } from '../../contracts/incidents/incident.ts';
import { ProbeFacts } from '../../contracts/probes/evidence.ts';
import { requireCluster } from '../access/tenancy/clusters.ts';
import { createClusterState } from '../model/cluster-state/cluster-state.ts';
import type { BuiltPlans } from '../planning/select-plan.ts';
import type { ProbePorts } from '../probes/run-probe.ts';
import { collectProbeEvidence } from '../probes/services/evidence.ts';
import { openPlanningSource, type PlanningSource } from '../targets/readers.ts';
import type { DraftResult } from './create-proposal.ts';
import { draftFixProposal } from './service-fix.ts';

type SourcePorts = Parameters<typeof draftFixProposal>[0] & ProbePorts;

/** A planning source that may build plans itself, because its actions need more than a cluster state. */
interface FindingSource extends PlanningSource {
  buildPlans?(finding: FindingRecord, remediation: string): Promise<BuiltPlans>;
}

/** Opens what an incident's findings are about: the services of a manifest, or else a cluster or AWS resource. */
export async function openFindingSource(
  ports: SourcePorts,
  incident: Incident,
  options: { session: string; at: Instant },
): Promise<FindingSource> {
  if (incident.source !== 'probe') return openPlanningSource(ports, incident, options);
  const { at } = options;
  return {
    demo: false,
    collectEvidence: () => collectProbeEvidence(ports, incident),
    fetchState: async () =>
      createClusterState({ schema: 'mendgate.cluster-state/1', source: requireCluster(incident), at, reads: [] }),
    async buildPlans({ analysis, affected = [] }, remediation) {
      const { fixes, probes } = ProbeFacts.parse(analysis.facts);
      const evidence = analysis.evidence.map((line, index) => ({ id: `e${index + 1}`, ...line }));
      const request = { incident, remediation, now: at, probes, issue: { cause: analysis.cause, evidence, affected } };
      const drafts = await Promise.all(
        fixes.map((fix) => draftFixProposal(ports, { ...request, fix }).catch(refuseIfDisabled)),
      );
      return {
        plans: drafts.flatMap((draft) => ('proposal' in draft ? draft.proposal.plan : [])),
        refusals: drafts.flatMap((draft) => ('refused' in draft ? draft.refused : [])),
      };
    },
  };
}

/** A server may read containers without being allowed to change them. */
function refuseIfDisabled(thrown: unknown): DraftResult {
  const { code, message, hint } = toMendgateError(thrown);
  if (code !== 'Forbidden') throw thrown;
  return { refused: `${message}. ${hint}` };
}
