import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Json, PatchOp } from '../../../src/contracts/common/json.ts';
import type { ClusterIdentity } from '../../../src/contracts/deployment/clusters.ts';
import {
  Deployment,
  EndpointSlice,
  type Kind,
  type KubeObject,
  type ObjectRef,
  Pod,
} from '../../../src/contracts/kubernetes/core.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';

export interface ClustersSetup {
  cluster(identity: ClusterIdentity): Promise<Cluster>;
  /**
   * Creates a Deployment and Service in a new namespace and waits until they are healthy. The Deployment has 2
   * replicas, the label app=<name>, and a container `app` with a 256Mi limit, GREETING=hello and a readiness probe.
   */
  workload(): Promise<{ namespace: string; name: string }>;
  /** A limit at which `app` is OOMKilled on startup. */
  insufficientMemory: string;
  /** An image that does not exist. */
  missingImage: string;
  /** Advances time by about one second. */
  tick(): Promise<void>;
  close(): Promise<void>;
}

/** Contract tests for the `Clusters` port. Every assertion must also be true of a real control plane. */
export function clustersContract(name: string, setup: () => Promise<ClustersSetup>): void {
  describe(name, () => {
    let fixture: ClustersSetup;
    let reader: Cluster;
    let dryRunner: Cluster;
    let executor: Cluster;
    let namespace: string;
    let ref: ObjectRef;
    beforeAll(async () => {
      fixture = await setup();
      [reader, dryRunner, executor] = await Promise.all([
        fixture.cluster('reader'),
        fixture.cluster('dryRun'),
        fixture.cluster('executor'),
      ]);
      ref = await createWorkload();
      namespace = ref.namespace ?? '';
    });
    afterAll(() => fixture?.close());

    /** Also waits for endpoints, which lag behind pod readiness. */
    const createWorkload = async (): Promise<ObjectRef> => {
      const created: ObjectRef = { kind: 'Deployment', ...(await fixture.workload()) };
      await until('a stable workload', () => isSettled(created));
      return created;
    };
    const liveOptions = { dryRun: false, manager: 'mendgate-contract' };
    const dryRunOptions = { dryRun: true, manager: 'mendgate-contract' };
    const getDeployment = async (target: ObjectRef): Promise<Deployment> => Deployment.parse(await reader.get(target));
    const listObjects = async (kind: Kind, target: ObjectRef): Promise<KubeObject[]> =>
      reader.list(kind, target.namespace);
    const listPods = async (target: ObjectRef): Promise<Pod[]> =>
      (await listObjects('Pod', target)).map((entry) => Pod.parse(entry));
    const listReadyEndpoints = async (target: ObjectRef): Promise<string[]> =>
      (await listObjects('EndpointSlice', target))
        .filter((slice) => slice.metadata.labels?.['kubernetes.io/service-name'] === target.name)
        .flatMap((slice) => EndpointSlice.parse(slice).endpoints ?? [])
        .filter((endpoint) => endpoint.conditions?.ready !== false)
        .map((endpoint) => endpoint.targetRef?.name ?? '')
        .sort();
    const revision = (object: KubeObject): number =>
      Number(object.metadata.annotations?.['deployment.kubernetes.io/revision']);
    const isSettled = async (target: ObjectRef): Promise<boolean> => {
      const { spec, status, metadata } = await getDeployment(target);
      const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
      return (
        status?.observedGeneration === metadata.generation &&
        counts.every((count) => count === spec.replicas) &&
        (await listPods(target)).length === spec.replicas &&
        (await listReadyEndpoints(target)).length === spec.replicas
      );
    };
    const until = async (what: string, condition: () => Promise<boolean>): Promise<void> => {
      for (let tries = 0; tries < 60; tries += 1) {
        if (await condition()) return;
        await fixture.tick();
      }
      throw new Error(`timed out waiting for ${what}`);
    };
    const containerPath = (field: string): string => `/spec/template/spec/containers/0/${field}`;
    const set = (path: string, value: Json): PatchOp => ({
      op: 'replace',
      path,
      value,
    });
    const memory = (limit: string): PatchOp => set(containerPath('resources/limits/memory'), limit);

    describe('reading', () => {
      test.each(['Deployment', 'ReplicaSet', 'Pod', 'Service', 'EndpointSlice'] as const)(
        'lists %s in one namespace and in all namespaces',
        async (kind) => {
          const namespaced = await reader.list(kind, namespace);
          expect(namespaced.length).toBeGreaterThan(0);
          for (const object of namespaced) {
            expect(object).toMatchObject({ kind, metadata: { namespace } });
            for (const field of ['name', 'uid', 'resourceVersion', 'creationTimestamp'] as const)
              expect(object.metadata[field]).toMatch(/./);
          }
          const allUids = (await reader.list(kind)).map(({ metadata }) => metadata.uid);
          expect(allUids).toEqual(expect.arrayContaining(namespaced.map(({ metadata }) => metadata.uid)));
        },
      );
      test.each(['Pod', 'ReplicaSet', 'EndpointSlice', 'Event'] as const)(
        'a brief list of %s omits only managedFields',
        async (kind) => {
          const version = ({ metadata }: KubeObject): string => `${metadata.uid} ${metadata.resourceVersion}`;
          const withoutManagedFields = ({ metadata: { managedFields: _, ...metadata }, ...rest }: KubeObject) => ({
            ...rest,
            metadata,
          });
          const brief = await reader.list(kind, namespace, { omitManagedFields: true });
          const full = new Map(
            (await reader.list(kind, namespace)).map((entry) => [version(entry), withoutManagedFields(entry)]),
          );
          // Skip objects that changed between the two requests.
          const unchanged = brief.filter((entry) => full.has(version(entry)));
          expect(unchanged.length).toBeGreaterThan(0);
          for (const entry of unchanged) expect(withoutManagedFields(entry)).toEqual(full.get(version(entry)));
        },
      );
      test('returns an empty list for an unknown namespace', async () => {
        expect(await reader.list('Pod', 'nowhere')).toEqual([]);
      });
      test('gets an object, or undefined if it does not exist', async () => {
        const [listed] = await reader.list('Deployment', namespace);
        expect(await reader.get(ref)).toEqual(listed);
        for (const kind of ['Deployment', 'ReplicaSet', 'Pod', 'Service', 'EndpointSlice'] as const)
          expect(await reader.get({ kind, namespace, name: 'missing' })).toBeUndefined();
        expect(await reader.get({ ...ref, namespace: 'nowhere' })).toBeUndefined();
      });
      test('reports status, owners and endpoints of a healthy workload', async () => {
        const { metadata, spec, status } = await getDeployment(ref);
        expect(metadata.generation).toBe(status?.observedGeneration);
        expect(status).toMatchObject({ replicas: 2, updatedReplicas: 2, readyReplicas: 2, availableReplicas: 2 });
        expect(status?.conditions).toEqual(
          expect.arrayContaining([
            expect.objectContaining({ type: 'Available', status: 'True' }),
            expect.objectContaining({ type: 'Progressing', status: 'True', reason: 'NewReplicaSetAvailable' }),
          ]),
        );
        expect(spec).toMatchObject({ progressDeadlineSeconds: 600, revisionHistoryLimit: 10 });
        const [replicaSet] = await listObjects('ReplicaSet', ref);
        expect(replicaSet?.metadata.ownerReferences).toMatchObject([
          { kind: 'Deployment', name: ref.name, uid: metadata.uid, controller: true },
        ]);
        for (const pod of await listPods(ref)) {
          expect(pod.metadata.ownerReferences).toMatchObject([
            { kind: 'ReplicaSet', name: replicaSet?.metadata.name, uid: replicaSet?.metadata.uid },
          ]);
          expect(pod.metadata.labels).toMatchObject({
            app: ref.name,
            'pod-template-hash': replicaSet?.metadata.labels?.['pod-template-hash'],
          });
          expect(pod.status).toMatchObject({ phase: 'Running', podIP: expect.stringMatching(/^10\./) });
          expect(pod.status?.containerStatuses?.[0]).toMatchObject({ name: 'app', ready: true, restartCount: 0 });
        }
        expect(await listReadyEndpoints(ref)).toEqual((await listPods(ref)).map((pod) => pod.metadata.name).sort());
      });
      test('tails logs and returns undefined for an unknown container', async () => {
        const pod = (await listPods(ref))[0]?.metadata.name ?? '';
        const query = { namespace, pod, container: 'app', previous: false, lines: 1 };
        const line = await reader.logs(query);
        expect(line?.trimEnd().split('\n')).toHaveLength(1);
        expect((await reader.logs({ ...query, lines: 50 }))?.trimEnd().endsWith(line?.trimEnd() ?? '?')).toBe(true);
        expect(await reader.logs({ ...query, container: 'missing' })).toBeUndefined();
        expect(await reader.logs({ ...query, pod: 'missing' })).toBeUndefined();
        expect(await reader.logs({ ...query, namespace: 'nowhere' })).toBeUndefined();
      });
    });

    describe('dry run', () => {
      test('returns the patched object without persisting it', async () => {
        const before = await reader.get(ref);
        const ops: PatchOp[] = [{ op: 'test', path: containerPath('name'), value: 'app' }, memory('512Mi')];
        const { object, warnings } = await dryRunner.patch(ref, ops, dryRunOptions);
        expect(warnings).toEqual([]);
        expect(Deployment.parse(object).spec.template.spec.containers[0]?.resources?.limits?.memory).toBe('512Mi');
        expect(object.metadata).toMatchObject({
          uid: before?.metadata.uid,
          generation: (before?.metadata.generation ?? 0) + 1,
          resourceVersion: before?.metadata.resourceVersion,
        });
        expect(await reader.get(ref)).toEqual(before);
      });
      test('is allowed for the executor', async () => {
        const before = await reader.get(ref);
        const { object } = await executor.patch(ref, [set('/spec/replicas', 3)], dryRunOptions);
        expect(Deployment.parse(object).spec.replicas).toBe(3);
        expect(await reader.get(ref)).toEqual(before);
      });
      test('normalizes quantities', async () => {
        const { object } = await dryRunner.patch(ref, [memory('1024Mi')], dryRunOptions);
        expect(Deployment.parse(object).spec.template.spec.containers[0]?.resources?.limits?.memory).toBe('1Gi');
      });
      test('applies defaults', async () => {
        const { object } = await dryRunner.patch(ref, [{ op: 'remove', path: '/spec/strategy' }], dryRunOptions);
        expect(Deployment.parse(object).spec.strategy).toEqual({
          type: 'RollingUpdate',
          rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' },
        });
      });
      test('passes a null test on an absent field', async () => {
        const ops: PatchOp[] = [{ op: 'test', path: '/spec/paused', value: null }, set('/spec/replicas', 3)];
        expect((await dryRunner.patch(ref, ops, dryRunOptions)).object.kind).toBe('Deployment');
      });
      test('ignores changes to status', async () => {
        const { object } = await dryRunner.patch(ref, [set('/status/replicas', 7)], dryRunOptions);
        expect(Deployment.parse(object).status?.replicas).toBe(2);
      });
      test('warns about a duplicate environment variable', async () => {
        const twice: PatchOp[] = [
          { op: 'add', path: containerPath('env/-'), value: { name: 'GREETING', value: 'again' } },
        ];
        expect((await dryRunner.patch(ref, twice, dryRunOptions)).warnings).toEqual([
          expect.stringMatching(/env\[\d+\]: hides previous definition of "GREETING"/),
        ]);
      });
    });

    const invalidPatches: [string, PatchOp[], 'PreconditionFailed' | 'Unprocessable', RegExp][] = [
      ['a failed test', [{ op: 'test', path: '/spec/replicas', value: 7 }], 'PreconditionFailed', /\/spec\/replicas/],
      [
        'another uid',
        [{ op: 'test', path: '/metadata/uid', value: 'another' }],
        'PreconditionFailed',
        /\/metadata\/uid/,
      ],
      [
        'another version',
        [{ op: 'test', path: '/metadata/resourceVersion', value: '1' }],
        'PreconditionFailed',
        /resourceVersion/,
      ],
      [
        'a test of a missing field',
        [{ op: 'test', path: '/spec/nope', value: 1 }],
        'PreconditionFailed',
        /\/spec\/nope/,
      ],
      ['a missing path', [{ op: 'remove', path: '/spec/nope' }], 'Unprocessable', /\/spec\/nope/],
      ['a missing parent', [{ op: 'add', path: '/spec/nope/more', value: 1 }], 'Unprocessable', /\/spec\/nope\/more/],
      [
        'an out-of-bounds index',
        [set('/spec/template/spec/containers/7/image', 'x')],
        'Unprocessable',
        /containers\/7/,
      ],
      [
        'an unknown field',
        [{ op: 'add', path: '/spec/nope', value: 1 }],
        'Unprocessable',
        /unknown field "spec\.nope"/,
      ],
      [
        'an unknown field of a container',
        [{ op: 'add', path: '/spec/template/spec/containers/0/imagePolicy', value: 'x' }],
        'Unprocessable',
        /unknown field "spec\.template\.spec\.containers\[0\]\.imagePolicy"/,
      ],
      ['negative replicas', [set('/spec/replicas', -1)], 'Unprocessable', /spec\.replicas.*greater than or equal to 0/],
      ['non-numeric replicas', [set('/spec/replicas', 'two')], 'Unprocessable', /replicas/],
      [
        'no image',
        [set('/spec/template/spec/containers/0/image', '')],
        'Unprocessable',
        /containers\[0\]\.image.*Required/,
      ],
      [
        'no containers',
        [{ op: 'replace', path: '/spec/template/spec/containers', value: [] }],
        'Unprocessable',
        /Required/,
      ],
      ['a bad quantity', [memoryLimitPatch('lots')], 'Unprocessable', /quantit/],
      ['a negative quantity', [memoryLimitPatch('-64Mi')], 'Unprocessable', /greater than or equal to 0/],
      ['another selector', [set('/spec/selector/matchLabels/app', 'other')], 'Unprocessable', /immutable/],
      [
        'labels that do not match the selector',
        [set('/spec/template/metadata/labels/app', 'other')],
        'Unprocessable',
        /selector/,
      ],
      ['another name', [set('/metadata/name', 'other')], 'Unprocessable', /name/],
      [
        'an out-of-range probe port',
        [set('/spec/template/spec/containers/0/readinessProbe/httpGet/port', 70000)],
        'Unprocessable',
        /65535/,
      ],
      [
        'two handlers in a probe',
        [{ op: 'add', path: '/spec/template/spec/containers/0/readinessProbe/tcpSocket', value: { port: 80 } }],
        'Unprocessable',
        /handler/,
      ],
      [
        'a duplicate container',
        [{ op: 'add', path: '/spec/template/spec/containers/-', value: { name: 'app', image: 'x:1' } }],
        'Unprocessable',
        /Duplicate/,
      ],
      [
        'a request above the limit',
        [{ op: 'add', path: '/spec/template/spec/containers/0/resources/requests', value: { memory: '8Gi' } }],
        'Unprocessable',
        /less than or equal to memory limit/,
      ],
    ];
    test.each(invalidPatches)('rejects %s with and without dry run', async (_case, ops, code, message) => {
      const before = await reader.get(ref);
      for (const [cluster, options] of [
        [dryRunner, dryRunOptions],
        [executor, liveOptions],
      ] as const)
        await expect(cluster.patch(ref, ops, options)).rejects.toMatchObject({
          code,
          message: expect.stringMatching(message),
        });
      expect(await reader.get(ref)).toEqual(before);
    });

    test('fails to patch a missing object', async () => {
      for (const kind of ['Deployment', 'Service'] as const)
        await expect(
          executor.patch({ kind, namespace, name: 'missing' }, [set('/spec/replicas', 1)], liveOptions),
        ).rejects.toMatchObject({ code: 'NotFound' });
    });

    test('enforces the write permissions of each identity', async () => {
      const before = await reader.get(ref);
      const ops = [set('/spec/replicas', 3)];
      const pod = (await listPods(ref))[0]?.metadata.name ?? '';
      const label: PatchOp[] = [{ op: 'add', path: '/metadata/labels/x', value: 'y' }];
      const forbidden = { code: 'Forbidden' };
      await expect(reader.patch(ref, ops, liveOptions)).rejects.toMatchObject(forbidden);
      await expect(reader.patch(ref, ops, dryRunOptions)).rejects.toMatchObject(forbidden);
      await expect(reader.create(buildPod(), dryRunOptions)).rejects.toMatchObject(forbidden);
      await expect(dryRunner.patch(ref, ops, liveOptions)).rejects.toMatchObject(forbidden);
      await expect(executor.patch({ kind: 'Pod', namespace, name: pod }, label, liveOptions)).rejects.toMatchObject(
        forbidden,
      );
      await expect(executor.create(buildPod(), dryRunOptions)).rejects.toMatchObject(forbidden);
      expect(await reader.get(ref)).toEqual(before);
    });

    function buildPod(overrides: object = {}, name = 'contract-try'): KubeObject {
      const spec = { containers: [{ name: 'app', image: 'registry.example/app:1', ...overrides }] };
      return { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace }, spec };
    }
    test('validates a Pod without creating it', async () => {
      expect(await dryRunner.create(buildPod(), dryRunOptions)).toMatchObject({ warnings: [] });
      const env = ['1', '2'].map((value) => ({ name: 'A', value }));
      expect((await dryRunner.create(buildPod({ env }), dryRunOptions)).warnings).toEqual([
        expect.stringContaining('hides previous definition of "A"'),
      ]);
      expect(await reader.get({ kind: 'Pod', namespace, name: 'contract-try' })).toBeUndefined();
    });
    test.each([
      ['an unknown field', { nope: 1 }, /unknown field "spec\.containers\[0\]\.nope"/],
      ['no image', { image: '' }, /Required value/],
      ['a bad name', { name: 'Not A Name' }, /Invalid value/],
      ['a bad quantity', { resources: { limits: { memory: 'much' } } }, /quantit/],
    ])('rejects a Pod with %s', async (_case, overrides, message) => {
      await expect(dryRunner.create(buildPod(overrides), dryRunOptions)).rejects.toMatchObject({
        code: 'Unprocessable',
        message: expect.stringMatching(message),
      });
    });

    describe('writing', () => {
      test('applies a conditional patch once and records the field manager', async () => {
        const target = await createWorkload();
        const before = await getDeployment(target);
        const ops: PatchOp[] = [
          { op: 'test', path: '/metadata/uid', value: before.metadata.uid ?? '' },
          { op: 'test', path: '/spec/replicas', value: 2 },
          set('/spec/replicas', 3),
        ];
        const { object } = await executor.patch(target, ops, liveOptions);
        expect(Deployment.parse(object).spec.replicas).toBe(3);
        expect(JSON.stringify(object.metadata.managedFields)).toContain(liveOptions.manager);
        await expect(executor.patch(target, ops, liveOptions)).rejects.toMatchObject({ code: 'PreconditionFailed' });
        await until('three pods', () => isSettled(target));
        const after = await getDeployment(target);
        expect(after.metadata.generation).toBe((before.metadata.generation ?? 0) + 1);
        expect(after.metadata.resourceVersion).not.toBe(before.metadata.resourceVersion);
        expect(revision(after)).toBe(1);
        expect(await listReadyEndpoints(target)).toHaveLength(3);
      });

      test('tests values regardless of how JSON encodes them', async () => {
        const target = await createWorkload();
        const texts = ['a && b > c < d', '\u2028\u2029', '\b\f\n\r\t\u001b\u007f', '\\u0026 "/\\', 'é日本😀\ufffd'];
        const env = texts.map((value, index) => ({ value, name: `V${index}` }));
        const annotations = { 'example.com/url': 'https://example.com/?a=1&b=<2>' };
        const annotate: PatchOp = { op: 'add', path: '/spec/template/metadata/annotations', value: annotations };
        await executor.patch(target, [set(containerPath('env'), env), annotate], liveOptions);
        const { template } = (await getDeployment(target)).spec;
        const guards: [string, Json][] = [
          ...texts.map((text, index): [string, Json] => [containerPath(`env/${index}/value`), text]),
          [containerPath('env'), env],
          ['/spec/template', template as Json],
        ];
        for (const [path, value] of guards) {
          const { object } = await dryRunner.patch(target, [{ op: 'test', path, value }, memory('1Gi')], dryRunOptions);
          expect(Deployment.parse(object).spec.template.spec.containers[0]).toMatchObject({
            env,
            resources: { limits: { memory: '1Gi' } },
          });
        }
        const stale: PatchOp = { op: 'test', path: containerPath('env/0/value'), value: 'a && b > c < e' };
        await expect(executor.patch(target, [stale, memory('1Gi')], liveOptions)).rejects.toMatchObject({
          code: 'PreconditionFailed',
          message: expect.stringContaining('env/0/value does not have the expected value'),
        });
      });

      test('keeps resourceVersion after a no-op patch', async () => {
        const before = await reader.get(ref);
        await executor.patch(ref, [set('/spec/replicas', 2)], liveOptions);
        expect((await reader.get(ref))?.metadata.resourceVersion).toBe(before?.metadata.resourceVersion);
      });

      test('replaces pods on rollout and reuses the old ReplicaSet on rollback', async () => {
        const target = await createWorkload();
        const first = await listPods(target);
        const [firstSet] = await listObjects('ReplicaSet', target);
        await executor.patch(target, [memory('512Mi')], liveOptions);
        await until('the rollout', () => isSettled(target));
        const names = (await listPods(target)).map((pod) => pod.metadata.name);
        expect(names.filter((entry) => first.some((pod) => pod.metadata.name === entry))).toEqual([]);
        expect(revision(await getDeployment(target))).toBe(2);
        const sets = await listObjects('ReplicaSet', target);
        expect(sets).toHaveLength(2);
        expect(sets.find(({ metadata }) => metadata.uid === firstSet?.metadata.uid)).toMatchObject({
          spec: { replicas: 0 },
        });
        await executor.patch(target, [memory('256Mi')], liveOptions);
        await until('the rollback', () => isSettled(target));
        expect(revision(await getDeployment(target))).toBe(3);
        const reusedSet = (await listObjects('ReplicaSet', target)).find(
          ({ metadata }) => metadata.uid === firstSet?.metadata.uid,
        );
        expect(reusedSet).toMatchObject({ spec: { replicas: 2 } });
        expect(reusedSet === undefined ? 0 : revision(reusedSet)).toBe(3);
        expect(await listObjects('ReplicaSet', target)).toHaveLength(2);
      });

      test('keeps the old pods during a crashing rollout and recovers on rollback', async () => {
        const target = await createWorkload();
        const old = (await listPods(target)).map((pod) => pod.metadata.name).sort();
        await executor.patch(target, [memory(fixture.insufficientMemory)], liveOptions);
        const findCrashingPod = async (): Promise<Pod | undefined> =>
          (await listPods(target)).find((pod) => (pod.status?.containerStatuses?.[0]?.restartCount ?? 0) >= 1);
        const readState = async () => (await findCrashingPod())?.status?.containerStatuses?.[0]?.state;
        // A kubelet reports both states during back-off.
        await until('an exit', async () => (await readState())?.terminated?.reason === 'OOMKilled');
        await until('a crash loop', async () => (await readState())?.waiting?.reason === 'CrashLoopBackOff');
        const pod = await findCrashingPod();
        expect(pod?.status?.phase).toBe('Running');
        expect(pod?.status?.containerStatuses?.[0]).toMatchObject({
          ready: false,
          lastState: { terminated: { reason: 'OOMKilled', exitCode: 137 } },
        });
        expect(await listReadyEndpoints(target)).toEqual(old);
        const { status } = await getDeployment(target);
        expect(status).toMatchObject({ replicas: 3, updatedReplicas: 1, availableReplicas: 2, unavailableReplicas: 1 });
        const query = { namespace: target.namespace ?? '', pod: pod?.metadata.name ?? '', container: 'app', lines: 20 };
        expect(await reader.logs({ ...query, previous: true })).toMatch(/./);
        expect(await reader.logs({ ...query, previous: false })).toMatch(/./);
        const backOff = async () =>
          (await listObjects('Event', target)).find(
            (event) =>
              event.reason === 'BackOff' &&
              (event.involvedObject as { name?: string } | undefined)?.name === pod?.metadata.name,
          );
        await until('a BackOff event', async () => (await backOff()) !== undefined);
        expect(await backOff()).toMatchObject({
          type: 'Warning',
          message: expect.stringContaining('Back-off restarting failed container app in pod'),
          involvedObject: { kind: 'Pod', uid: pod?.metadata.uid, fieldPath: 'spec.containers{app}' },
        });
        await executor.patch(target, [memory('256Mi')], liveOptions);
        await until('only the old pods', () => isSettled(target));
        expect((await listPods(target)).map((entry) => entry.metadata.name).sort()).toEqual(old);
      });

      test('keeps the old pods and reports the image when a pull fails', async () => {
        const target = await createWorkload();
        const old = await listReadyEndpoints(target);
        await executor.patch(target, [set(containerPath('image'), fixture.missingImage)], liveOptions);
        const waiting = async () =>
          (await listPods(target))
            .map((pod) => ({ pod, waiting: pod.status?.containerStatuses?.[0]?.state?.waiting }))
            .find((entry) => entry.waiting?.reason === 'ImagePullBackOff');
        await until('ImagePullBackOff', async () => (await waiting()) !== undefined);
        const found = await waiting();
        expect(found?.pod.status?.phase).toBe('Pending');
        expect(found?.waiting?.message).toContain(fixture.missingImage);
        expect(await listReadyEndpoints(target)).toEqual(old);
        const failed = async () =>
          (await listObjects('Event', target)).filter(
            (event) => event.reason === 'Failed' && String(event.message).includes(`"${fixture.missingImage}"`),
          );
        await until('a Failed event', async () => (await failed()).length > 0);
        expect((await failed())[0]).toMatchObject({ type: 'Warning', message: expect.stringMatching(/not found/) });
      });

      test('updates endpoints when the Service selector changes', async () => {
        const target = await createWorkload();
        const service: ObjectRef = { ...target, kind: 'Service' };
        await executor.patch(service, [set('/spec/selector/app', 'missing')], liveOptions);
        await until('no endpoints', async () => (await listReadyEndpoints(target)).length === 0);
        await executor.patch(service, [set('/spec/selector/app', target.name)], liveOptions);
        await until('endpoints again', async () => (await listReadyEndpoints(target)).length === 2);
      });
    });
  });
}

const memoryLimitPatch = (value: string): PatchOp => ({
  op: 'replace',
  path: '/spec/template/spec/containers/0/resources/limits/memory',
  value,
});
