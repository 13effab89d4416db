import type { PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import type { DerivationContext } from '../../../actions/action.ts';
import { replaceWord } from '../../../actions/workloads/containers.ts';
import { findRollbackObstacle } from '../../../actions/workloads/rollback-checks.ts';
import { findWorkload, getRevisions, listAllContainers } from '../../../actions/workloads/workload.ts';
import { isJsonEqual } from '../../../common/json.ts';
import { listConfigReferences } from '../../../model/configuration/references.ts';
import { getRegistry } from '../../../model/pods/image-pulls.ts';
import { ageSeconds, findCondition } from '../../../model/pods/pod-state.ts';
import { probeNames } from '../../../model/probes/container-probes.ts';
import { findLastGoodRevision, type Revision } from '../../../model/workloads/revisions.ts';
import { describeTemplateChanges, diffTemplates } from '../../../model/workloads/template-diff.ts';
import { canSchedule, defineFixes, type Fix, type WorkloadContext } from './define.ts';

const environment = ['env', 'envFrom'];
const command = ['command', 'args', 'workingDir'];
const volumes = ['volumes', 'volumeMounts'];
const account = ['serviceAccountName', 'serviceAccount', 'automountServiceAccountToken'];
const settings = [...environment, ...command, ...volumes];
/** `name` differs if a container was added or removed. */
const application = ['name', 'image', ...settings];
const placement = ['nodeSelector', 'affinity', 'tolerations', 'topologySpreadConstraints', 'nodeName'];

/** The template fields whose change can produce each cause. A rollback that restores none of them would not help. */
const rules: readonly { fields: readonly string[] | 'any'; causes: readonly string[] }[] = [
  {
    fields: 'any',
    causes: [
      'workload.bad-revision',
      'workload.release-degraded',
      'rollout.stuck',
      'rollout.all-unavailable',
      'pod.variables-changed',
      'pod.command-changed',
      'pod.security-changed',
      'pod.volumes-changed',
    ],
  },
  {
    fields: ['image', 'imagePullPolicy'],
    causes: ['pod.image-not-found', 'pod.image-never-pulled', 'pod.registry-unreachable'],
  },
  {
    fields: ['image', 'imagePullSecrets', ...account],
    causes: ['pod.image-pull-unauthorized', 'pod.image-pull-failed'],
  },
  { fields: ['image', ...placement], causes: ['pod.image-wrong-platform'] },
  {
    fields: application,
    causes: [
      'pod.application-crash',
      'pod.arguments-too-long',
      'pod.command-not-found',
      'pod.configuration-invalid',
      'pod.file-missing',
      'pod.flag-unknown',
      'pod.heap-exhausted',
      'pod.library-missing',
      'pod.native-crash',
      'pod.port-in-use',
      'pod.process-exits',
      'pod.variable-missing',
      'workload.migration-failed',
    ],
  },
  {
    fields: settings,
    causes: [
      'address.localhost-refused',
      'address.port-not-served',
      'address.service-not-found',
      'pod.reference-missing',
      'workload.authentication-failed',
      'workload.certificate-verification-failed',
      'workload.database-missing',
      'workload.external-host-not-found',
      'workload.protocol-mismatch',
      'workload.writes-to-replica',
    ],
  },
  { fields: [...environment, ...command], causes: ['database.connections-exhausted'] },
  { fields: ['name', ...settings], causes: ['pod.init-container-stuck'] },
  {
    fields: [...probeNames, 'ports', ...application],
    causes: ['pod.listen-address-mismatch', 'pod.health-check-failing'],
  },
  {
    fields: probeNames,
    causes: ['pod.probe-changed', 'pod.probe-mismatch', 'pod.probe-too-aggressive', 'pod.readiness-flapping'],
  },
  { fields: ['lifecycle', 'image'], causes: ['pod.post-start-hook-failed', 'pod.pre-stop-hook-failed'] },
  {
    fields: ['securityContext', 'image', ...volumes],
    causes: ['pod.file-system-read-only', 'pod.permission-denied', 'pod.run-as-user-invalid'],
  },
  { fields: ['securityContext'], causes: ['pod.profile-missing', 'database.read-only'] },
  {
    fields: ['securityContext', 'hostNetwork', 'hostPID', 'hostIPC', ...volumes],
    causes: ['workload.pod-security-violation'],
  },
  { fields: volumes, causes: ['pod.host-path-invalid', 'pod.mount-path-invalid', 'pod.pvc-missing'] },
  {
    fields: account,
    causes: ['workload.service-account-missing', 'workload.token-not-mounted', 'workload.rbac-denied'],
  },
  { fields: ['dnsPolicy', 'dnsConfig', 'hostNetwork'], causes: ['workload.dns-misconfigured'] },
  { fields: ['resources'], causes: ['pod.insufficient-resources', 'pod.requests-exceed-nodes'] },
  {
    fields: placement,
    causes: [
      'daemonset.matches-no-node',
      'pod.affinity-matches-no-pod',
      'pod.anti-affinity-unsatisfiable',
      'pod.node-name-unknown',
      'pod.node-selector-matches-nothing',
      'pod.rejected-by-kubelet',
      'pod.taint-not-tolerated',
      'pod.topology-spread-unsatisfiable',
      'pod.volume-node-affinity-conflict',
    ],
  },
  { fields: ['ports', 'hostNetwork'], causes: ['pod.host-port-conflict'] },
  { fields: ['schedulerName'], causes: ['pod.scheduler-unresponsive'] },
  { fields: ['schedulingGates'], causes: ['pod.scheduling-gated'] },
  { fields: ['readinessGates'], causes: ['pod.readiness-gate-unmet'] },
  { fields: ['priorityClassName'], causes: ['pod.priority-class-missing'] },
  { fields: ['runtimeClassName'], causes: ['pod.runtime-class-missing'] },
];
const causes = rules.flatMap((rule) => rule.causes);

/** Rolls back a revision that changed nothing but fields that can produce the cause. */
export const undoFaultyChange = defineFixes('workload.roll-back', causes, (context) => [
  proposeRollback(context, 'every'),
]);

/** Rolls back a revision that also made unrelated changes. A fix of the one field is preferred. */
export const undoRelease = defineFixes('workload.roll-back', causes, (context) => [proposeRollback(context, 'some')]);

function proposeRollback(context: WorkloadContext, match: 'every' | 'some'): Fix | undefined {
  const { cluster, workload, template, lastGood, cause, analysis } = context;
  if (lastGood === undefined || !isLinkedToRollout(context, lastGood) || hasSameFault(context, lastGood.template))
    return undefined;
  const changed = diffTemplates(lastGood.template, template).map(({ field }) => field);
  const { fields = [] } = rules.find((rule) => rule.causes.includes(cause)) ?? {};
  // A failure that began with the rollout justifies undoing it, whichever fields changed.
  const isAnyField = fields === 'any' || (match === 'some' && analysis.lastGood !== undefined);
  if (changed.length === 0 || !(isAnyField || changed[match]((field) => fields.includes(field)))) return undefined;
  if (findRollbackObstacle(cluster, workload, lastGood) !== undefined) return undefined;
  if (lastGood.availability !== 'now' && canSchedule(context, lastGood.template) === false) return undefined;
  const health = lastGood.availability === 'now' ? 'still has ready pods' : 'was the last healthy one';
  return {
    params: { revision: lastGood.number, replicaSet: lastGood.replicaSet },
    reason: `That revision ${health}. Changed since then: ${describeTemplateChanges(lastGood.template, template).slice(0, 8).join('; ')}.`,
  };
}

/** A release that completed longer ago than this is not blamed for a new failure. */
const RECENT_RELEASE_SECONDS = 6 * 3600;

function isLinkedToRollout({ analysis, cluster, workload, cause }: WorkloadContext, lastGood: Revision): boolean {
  if (lastGood.availability === 'now' || workload.object.kind === 'CronJob') return true;
  if (analysis.lastGood !== undefined || cause === 'workload.bad-revision' || cause === 'workload.release-degraded')
    return true;
  const progress = findCondition(workload.normalized.status?.conditions, 'Progressing');
  if (progress !== undefined && progress.reason !== 'NewReplicaSetAvailable') return true;
  const age = ageSeconds(getRevisions(cluster, workload).current?.createdAt, cluster.at);
  return age !== undefined && age <= RECENT_RELEASE_SECONDS;
}

/** Whether the earlier template also has the value that the finding blames. */
function hasSameFault({ cause, facts, previous }: WorkloadContext, earlier: PodTemplate): boolean {
  const mentions = (value: unknown) => {
    const text = JSON.stringify(listAllContainers(earlier).map((item) => [item.env, item.command, item.args]));
    return replaceWord(text, String(value), '') !== text;
  };
  switch (cause) {
    case 'pod.image-not-found':
      return previous?.image === facts.image;
    case 'pod.registry-unreachable':
      return getRegistry(previous?.image ?? '') === getRegistry(String(facts.image));
    case 'pod.reference-missing':
      return listConfigReferences(earlier).some(
        ({ kind, name, key }) => kind === facts.kind && name === facts.name && key === (facts.key ?? key),
      );
    case 'address.service-not-found':
    case 'workload.external-host-not-found':
      return mentions(facts.host);
    case 'address.port-not-served':
      return mentions(`${facts.host}:${facts.port}`);
    default:
      return false;
  }
}

/** Returns the evidence against an analyzer's advice to roll back, if there is any. */
export function checkRollbackAdvice({ analysis, cluster }: DerivationContext): string | undefined {
  const workload = findWorkload({ cluster, target: analysis.object });
  if ('refused' in workload) return undefined;
  const { current, earlier } = getRevisions(cluster, workload);
  const revision = findLastGoodRevision(earlier) ?? earlier[0];
  // The pending change of a paused rollout has no revision yet.
  if (revision === undefined)
    return current?.number === 1 && !workload.normalized.spec.paused ? 'there is no earlier revision' : undefined;
  return (
    findRollbackObstacle(cluster, workload, revision) ??
    (isJsonEqual(revision.template.spec, workload.template.spec)
      ? `revision ${revision.number} has the same pod spec`
      : undefined)
  );
}
