// @module-tag slow
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { diagnoseOffline } from '../../../src/runtime/local/offline-diagnosis.ts';
import { expectProse } from '../../support/prose.ts';

/** The expected top finding of a snapshot. */
interface Answer {
  /** Matches `Kind name`. */
  object: string | RegExp;
  cause?: string;
  /** Set if no other finding is allowed. */
  only?: true;
  evidence?: RegExp[];
  /** Matches the ids and messages of the suggested actions. */
  advice?: RegExp[];
  affected?: string[];
  /** Must not occur in any finding. */
  forbidden?: RegExp;
}

const answers: Record<string, Answer | 'healthy' | { gap: string }> = {
  'gateway-with-env-from': { gap: 'cause of deployment/cinema/edge' },
  'error-early-in-a-busy-log': 'healthy',
  'two-long-stack-traces': 'healthy',
  'kubelet-message-is-masked': { object: 'Deployment loans', evidence: [/loans-db/], forbidden: /secret:\d{8}/ },
  'bundle-with-side-files': 'healthy',
  'harmless-release-outranks-a-dead-address': 'healthy',
  'recreate-strategy-hides-the-change': { object: 'Deployment turnstiles', only: true },
  'refused-password-reverts-a-neighbor': { object: 'Deployment kiosk', only: true },
  'one-replica-writes-to-demoted-database': {
    object: 'Deployment catalog-writer',
    only: true,
  },
  'one-restart-just-after-boot': 'healthy',
  'slow-recovery-after-a-harmless-change': {
    object: 'StatefulSet tsdb',
    cause: 'pod.probe-too-aggressive',
    evidence: [/making progress.*segment=300/],
    advice: [/^workload\.set-probe .*failureThreshold 180/],
    forbidden: /workload\.roll-back/,
  },
  'stuck-job-blocks-a-corrected-cronjob': {
    object: 'CronJob pruner',
    only: true,
    advice: [/^job\.delete /],
    forbidden: /workload\.set-image/,
  },
  'slow-caller': { object: 'Deployment flight-plans', only: true, affected: ['weather', 'runways'] },
  'retransmissions-on-the-callers-node': {
    object: 'Node alder',
    only: true,
    evidence: [/beech/],
    forbidden: /node\.drain/,
  },
  'undated-errors-in-an-old-pod': 'healthy',
  'canary-of-a-rollout-crashes': {
    object: 'Rollout checkout',
    cause: 'rollout.stuck',
    evidence: [/revision 8/, /revision 7/],
    advice: [/^change\.revert .* to revision 7/],
  },
  'control-plane-closed-by-cordon': {
    object: 'Deployment score-library',
    cause: 'pod.anti-affinity-unsatisfiable',
    forbidden: /uncordon/i,
  },
  'crash-loop-with-a-mute-log': {
    object: 'Deployment holds',
    cause: 'workload.cause-unknown',
    evidence: [/0 of 2 ready/, /exit code 1/, /holds 2\.4\.0 begins/],
  },
  'crash-loop-without-logs': {
    object: 'StatefulSet loans',
    evidence: [/0 of 2 ready/, /212 restarts, with exit code 1/],
    advice: [/kubectl logs loans-0 .*--previous/],
  },
  'database-address-wrong-in-secret': {
    object: 'Deployment harvest-log',
    advice: [/PGHOST/, /PGPORT/, /harvest-log-postgres/, /cellar-db:5432/],
  },
  'database-error-laid-on-broker': {
    object: 'Deployment recipes-db',
    cause: 'database.read-only',
    forbidden: /oven-queue/,
  },
  'dump-in-one-text-file': { object: 'Deployment fines', cause: 'pod.memory-limit-exceeded' },
  'dump-later-than-its-objects': {
    object: 'Deployment tide-tables',
    cause: 'pod.node-selector-matches-nothing',
    evidence: [/nvem/],
  },
  'full-quota-ranked-below-its-effect': {
    object: 'ResourceQuota team-share',
    cause: 'quota.object-count-exhausted',
    only: true,
    affected: ['late-fees'],
  },
  'grpc-probe-on-closed-port': {
    object: 'Deployment frost-watch',
    cause: 'pod.probe-wrong-port',
    advice: [/workload\.set-probe .*6410/],
  },
  'host-port-advice-without-nodes': {
    object: 'DaemonSet audit-inlet',
    cause: 'pod.host-port-conflict',
    evidence: [/514/, /log-inlet/],
    advice: [/port/],
    forbidden: /workload\.scale/,
  },
  'init-waits-and-nothing-serves': {
    object: 'Deployment loans',
    cause: 'pod.init-container-stuck',
    evidence: [/await-members/],
  },
  'load-balancer-refused-in-a-condition': { object: 'Service front-desk', only: true, evidence: [/OutsideRanges/] },
  'no-network-plugin-installed': {
    object: /^Node /,
    only: true,
    advice: [/install/i],
    forbidden: /pod\.delete/,
  },
  'node-pool-at-its-limit': {
    object: 'NodePool general',
    only: true,
    evidence: [/limits/, /8 of 8/],
    advice: [/general/, /limit/],
  },
  'node-rebooted-all-ready': 'healthy',
  'outage-behind-a-spare-port': { object: 'Deployment reminders' },
  'pod-without-its-aws-role': {
    object: 'Deployment exports',
    advice: [/pod\.delete|workload\.restart/, /webhook/],
    forbidden: /role\.grant/,
  },
  'proxy-route-to-wrong-service': {
    object: 'ConfigMap front-door',
    advice: [/loans/],
    evidence: [/\/loans\//, /tours/],
  },
  'ready-pod-is-forbidden': {
    object: /stocktaker/,
    cause: 'workload.rbac-denied',
    evidence: [/list/, /jobs/],
  },
  'ready-pods-cannot-resolve-a-name': {
    object: 'Deployment loans',
    evidence: [/members\.registry-office\.svc\.cluster\.local/],
  },
  'roll-back-after-migration': {
    object: 'Deployment planner',
    cause: 'rollout.stuck',
    advice: [/drop column slot/, /does not undo/],
    forbidden: /workload\.roll-back/,
  },
  'scaled-to-zero-and-named-in-logs': {
    object: 'Deployment members',
    cause: 'workload.scaled-to-zero',
    advice: [/workload\.scale/],
  },
  'unhealthy-pod-whose-owner-is-absent': { object: / holds/, evidence: [/CrashLoopBackOff/] },
  'subnet-out-of-addresses': {
    object: /^Node ip-10-0-2-12/,
    only: true,
    evidence: [/failed to assign an IP address/],
    advice: [/subnet/],
    affected: ['mailer', 'orders', 'search'],
  },
  'undo-to-a-revision-that-fails-too': {
    object: 'Deployment fines',
    cause: 'pod.image-pull-failed',
    evidence: [/images\.example\/fines:3\.0\.0/],
    advice: [/revision 1 fails too/],
    forbidden: /workload\.roll-back|rollout undo/,
  },
  'young-pod-that-can-never-fit': { object: 'Deployment tile-baker', cause: 'pod.requests-exceed-nodes' },
  'private-database-unreachable': {
    object: 'Deployment api',
    cause: 'workload.dependency-unreachable',
    only: true,
    affected: ['cart', 'mail'],
  },
  'database-of-another-application': { object: 'Deployment api', forbidden: /keycloak/ },
  'external-database-named-in-log': { object: 'Deployment api', only: true },
  'sql-error-next-to-a-cache': { object: 'Deployment store', advice: [/First confirm/] },
  'affinity-to-a-pending-pod': { object: 'Deployment cache', only: true, affected: ['api'] },
  'cause-at-the-end-of-a-long-event': { object: 'Deployment api', evidence: [/access denied/], advice: [/EFS/] },
  'young-pod-that-can-never-mount': { object: 'Deployment api', cause: 'pod.host-path-invalid' },
  'custom-resource-without-conditions': { object: 'PerconaXtraDBCluster', evidence: [/status is error/] },
  'outage-next-to-an-old-ingress': { object: 'Deployment api' },
  'sdk-without-pod-identity': { object: 'Deployment api', only: true, advice: [/Update the AWS SDK/] },
  'exec-probe-on-closed-port': { object: 'Deployment api', cause: 'pod.probe-mismatch' },
  'job-without-pods': { object: 'Job api' },
  'node-rebooted-gracefully': 'healthy',
  'old-failed-certificate-request': 'healthy',
  'only-replica-is-consolidated': 'healthy',
};

const folder = join(import.meta.dirname, '../../fixtures/diagnosis');

describe('diagnosis of partial and misleading snapshots', () => {
  it.each(readdirSync(folder))('%s', async (name) => {
    const answer = answers[name] ?? expect.unreachable('Add the expected answer of this snapshot.');
    const { diagnosis } = await diagnoseOffline({ snapshot: join(folder, name) }, {}, { plans: false });
    expectProse(diagnosis);
    if (answer === 'healthy') {
      expect(diagnosis).toMatchObject({ healthy: true, findings: [], evidenceGaps: [] });
      return;
    }
    if ('gap' in answer) {
      expect(diagnosis).toMatchObject({ healthy: false, findings: [], evidenceGaps: [{ source: answer.gap }] });
      return;
    }
    const top = diagnosis.findings[0] ?? expect.unreachable('The diagnosis has no finding.');
    const evidence = top.evidence.map(({ from, message }) => `${from} ${message}`).join('\n');
    const advice = top.actions.map(({ id, message }) => `${id} ${message}`).join('\n');

    expect(`${top.object.kind} ${top.object.name}`).toMatch(answer.object);
    if (answer.cause) expect(top.cause.id).toBe(answer.cause);
    if (answer.only) expect(diagnosis.findings).toHaveLength(1);
    for (const pattern of answer.evidence ?? []) expect(evidence).toMatch(pattern);
    for (const pattern of answer.advice ?? []) expect(advice).toMatch(pattern);
    expect(top.affected.map((target) => target.name)).toEqual(expect.arrayContaining(answer.affected ?? []));
    if (answer.forbidden) expect(JSON.stringify(diagnosis.findings)).not.toMatch(answer.forbidden);
  });
});

it('dates a dump by its logs if they are newer than its objects', async () => {
  const { at } = await diagnoseOffline({ snapshot: join(folder, 'dump-later-than-its-objects') }, {}, { plans: false });
  expect(at).toBe('2026-06-09T13:59:58.000Z');
});
