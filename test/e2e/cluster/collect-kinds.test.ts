import { expect, onTestFinished, test } from 'vitest';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import { kinds } from '../../../src/contracts/kubernetes/core.ts';
import { collectClusterState, collectedKinds } from '../../../src/core/diagnosis/collect/collect.ts';
import { createClusterState } from '../../../src/core/evidence/state/cluster-state.ts';
import { createKubeClient, startControlPlane, stopControlPlane } from '../../../tools/k8s/kube.ts';
import { collectionSettings as settings } from '../../../tools/score/diagnosis/dataset.ts';
import { createObject } from '../../../tools/score/remediation/changes.ts';
import { buildManifest } from '../../../tools/score/remediation/manifests.ts';
import { buildWorkload } from '../../../tools/score/remediation/scenario.ts';

const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'Job', 'CronJob'] as const;
const accessModes = ['ReadWriteOnce'];
const storage = { storage: '1Gi' };

/** The control plane creates the other kinds by itself. */
const manifests = [
  buildManifest('Namespace shop'),
  ...workloadKinds.flatMap((kind) => buildWorkload('shop', { kind, name: kind.toLowerCase() })),
  ...Object.entries({
    'HorizontalPodAutoscaler shop/web': {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'deployment' },
      maxReplicas: 2,
    },
    'PodDisruptionBudget shop/web': { maxUnavailable: 1, selector: { matchLabels: { app: 'deployment' } } },
    'Ingress shop/web': { defaultBackend: { service: { name: 'deployment', port: { number: 8080 } } } },
    'IngressClass nginx': { controller: 'k8s.io/ingress-nginx' },
    'NetworkPolicy shop/all': { podSelector: {} },
    'PersistentVolume data': { accessModes, capacity: storage, hostPath: { path: '/data' } },
    'PersistentVolumeClaim shop/data': { accessModes, resources: { requests: storage } },
    'LimitRange shop/bounds': { limits: [{ type: 'Container', max: { memory: '1Gi' } }] },
    'ResourceQuota shop/team': { hard: { pods: '20' } },
  }).map(([ref, spec]) => buildManifest(ref, { spec })),
  buildManifest('StorageClass manual', { provisioner: 'kubernetes.io/no-provisioner' }),
  buildManifest('ValidatingWebhookConfiguration empty'),
  buildManifest('MutatingWebhookConfiguration empty'),
];

test('the reader collects an object of each built-in kind that diagnosis uses', async () => {
  const { dir, kubeconfigs } = await startControlPlane({ nodes: 1 });
  onTestFinished(async () => void (await stopControlPlane({ dir })));
  const admin = createKubeClient(kubeconfigs.admin);
  for (const manifest of manifests) await createObject(admin, manifest);
  const clusters = createKubernetesClusters([
    { kind: 'kubeconfig', id: 'real', path: kubeconfigs.mendgate, reader: 'reader' },
  ]);
  const cluster = await clusters.open('real', 'reader');
  const builtInKinds = [...collectedKinds].filter((kind) => !/^(metrics|gateway|argoproj)\./.test(kinds[kind].group));

  async function listMissingKinds(): Promise<string[]> {
    const at = toInstant(Date.now());
    const state = createClusterState(await collectClusterState({ cluster, source: 'real', at, scope: {}, settings }));
    return builtInKinds.flatMap((kind) => {
      const listed = state.list(kind, undefined);
      if (listed.is === 'unknown') return [`${kind}: ${listed.reason}`];
      return listed.objects.length === 0 ? [kind] : [];
    });
  }
  await expect.poll(listMissingKinds, { timeout: 60_000, interval: 1000 }).toEqual([]);
});
