// Which deployments end a temporary change. Helm, kubectl and the control plane are real, because field managers decide it.
import { delimiter } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import type { Json } from '../../../src/contracts/common/json.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import type { ObjectRef } from '../../../src/contracts/kubernetes/core.ts';
import type { TemporaryChange } from '../../../src/contracts/remediation/temporary-change.ts';
import { buildPatchStep } from '../../../src/core/actions/kubernetes-steps.ts';
import type { ExecutionContext } from '../../../src/core/execution/executors/executor.ts';
import { getExecutor } from '../../../src/core/execution/executors/registry.ts';
import { findObjectEnd } from '../../../src/core/temporary-changes/object-end.ts';
import { ensureClient } from '../../../tools/clients/install.ts';
import { ensureRenderers } from '../../../tools/gitops/install.ts';
import { useControlPlane } from '../../support/cluster/server.ts';
import { writeFiles } from '../../support/fakes/git-host.ts';
import { paste } from '../../support/process/shell.ts';

const { controlPlane } = useControlPlane({ nodes: 1 });

async function sh(command: string): Promise<void> {
  const bin = [ensureRenderers(), ensureClient('kubectl')].join(delimiter);
  const result = await paste(command, 'bash', {
    bin,
    env: { KUBECONFIG: controlPlane.kubeconfigs.admin, HOME: controlPlane.dir },
  });
  expect(result, result.stderr).toMatchObject({ code: 0 });
}

const tools = {
  helm: (files: string) => `helm upgrade --install shop ${files}`,
  'server-side': (files: string) => `kubectl apply --server-side -f ${files}/templates`,
  'client-side': (files: string) => `kubectl apply -f ${files}/templates`,
};

const buildDeployment = (container: object, replicas = 1) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'app', image: 'web:1', ...container }] },
    },
  },
});

/** A field, the object with a value for it, and three values: from before the fix, of the fix, and another. */
const fields: Record<string, { path: string; build(value: never): object; values: [Json | undefined, Json, Json] }> = {
  replicas: { path: '/spec/replicas', build: (count: number) => buildDeployment({}, count), values: [1, 3, 2] },
  // Many charts render `resources: {}`, and the API server stores 1024Mi as 1Gi.
  limit: {
    path: '/spec/template/spec/containers/0/resources/limits/memory',
    build: (memory?: string) => buildDeployment({ resources: memory ? { limits: { memory } } : {} }),
    values: [undefined, '1024Mi', '2Gi'],
  },
  // The tool still owns the same field of the other port.
  port: {
    path: '/spec/ports/0/targetPort',
    build: (targetPort: number) => ({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: {
        ports: [
          { name: 'http', port: 80, targetPort },
          { name: 'metrics', port: 90, targetPort: 90 },
        ],
      },
    }),
    values: [81, 82, 83],
  },
};

test.for(Object.keys(tools).flatMap((tool) => Object.keys(fields).map((field) => [tool, field] as const)))(
  'a change ends when %s deploys its %s',
  async ([tool, field]) => {
    const { path, build, values } = fields[field] ?? expect.unreachable();
    const [before, after, other] = values;
    const ref: ObjectRef = {
      kind: field === 'port' ? 'Service' : 'Deployment',
      namespace: `${tool}-${field}`,
      name: 'web',
    };
    function deploy(value: Json | undefined) {
      const files = writeFiles({
        'Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0\n',
        'templates/web.yaml': stringify(build(value as never)),
      });
      return sh(`${tools[tool as keyof typeof tools](files)} -n ${ref.namespace}`);
    }
    const clusters = createKubernetesClusters([
      {
        kind: 'kubeconfig',
        id: 'prod',
        path: controlPlane.kubeconfigs.mendgate,
        reader: 'reader',
        executor: 'executor',
      },
    ]);
    const read = async () => (await clusters.open('prod', 'reader')).get(ref);
    await sh(`kubectl create namespace ${ref.namespace}`);
    await deploy(before);
    const changes = [{ path, ...(before !== undefined && { before }), after }];
    const step = buildPatchStep((await read()) ?? expect.unreachable(), changes, { source: 'estimate' });
    const proposal = { id: '0123456789abcdef0123', cluster: 'prod', plan: { action: { id: 'object.patch' } } };
    await getExecutor(step).execute(step, { ports: { clusters }, proposal } as unknown as ExecutionContext);
    // A stopgap needs the strongest sign.
    const change = { since: toInstant(Date.now()), stopgap: 'the load stays' } as TemporaryChange;
    const findEnd = async () => findObjectEnd(change, [step], await read(), toInstant(Date.now()))?.type;

    const ends = [await findEnd()];
    for (const value of [after, other, before]) {
      await deploy(value);
      ends.push(await findEnd());
    }
    await sh(`kubectl -n ${ref.namespace} delete ${ref.kind} web`);
    expect([...ends, await findEnd()]).toEqual([undefined, 'deployed', 'changed', 'reverted', 'deleted']);
  },
);
