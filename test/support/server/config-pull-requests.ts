// Takes an edit of a ConfigMap that Argo CD manages from its action to a pull request on a Git host.

import { onTestFinished } from 'vitest';
import { openPrograms } from '../../../src/adapters/renderer/programs.ts';
import { createRenderer } from '../../../src/adapters/renderer/renderer.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import type { Json } from '../../../src/contracts/common/json.ts';
import { nameKindOf } from '../../../src/contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import type { Plan } from '../../../src/contracts/remediation/plan.ts';
import type { Proposal } from '../../../src/contracts/remediation/remediation.ts';
import type { GitStep } from '../../../src/contracts/remediation/step.ts';
import { consumerKinds } from '../../../src/core/actions/changes/support.ts';
import { draftAction } from '../../../src/core/actions/draft.ts';
import { findAction } from '../../../src/core/actions/registry.ts';
import { diffObjects } from '../../../src/core/evidence/changes/diff.ts';
import { createClusterState } from '../../../src/core/evidence/state/cluster-state.ts';
import type { ExecutionContext } from '../../../src/core/execution/executors/executor.ts';
import { gitExecutor } from '../../../src/core/execution/executors/git.ts';
import { toSteps } from '../../../src/core/planning/build-plan.ts';
import { renderDiff } from '../../../src/core/planning/diff.ts';
import { attachPullRequests } from '../../../src/core/planning/gitops/plan-pull-requests.ts';
import { adaptToManagers } from '../../../src/core/planning/managed-objects.ts';
import { createEvidenceRedactor } from '../../../src/core/platform/common/evidence-redactor.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { guardrails } from '../builders/actions.ts';
import { type Files, startGitHost, token } from '../fakes/git-host.ts';
import { startTestServer } from './http.ts';
import { tenant } from './test-server.ts';

export const password = 'Zq81x-hunter2-7Kd';

/** A file in the ConfigMap `settings`, before and after a faulty commit. */
export interface ConfigFault {
  key: string;
  good: string;
  bad: string;
  /** Returns the repository that has a version of the file in the directory `shop`. */
  toFiles(text: string, key: string): Files;
  /** The edits of an `object.patch`. Without them, the plan is a revert. */
  edits?: { replace: string; value: string }[];
  valueFiles?: string[];
  /** Makes `settings` a custom resource with the same content. */
  type?: { apiVersion: string; kind: string };
}

/** Prints a text as a literal block of YAML. */
export const printBlock = (text: string, indent: number): string =>
  `|\n${text.replace(/^(?=.)/gm, ' '.repeat(indent))}`;

/** Prints the manifest of the ConfigMap. Its indentation is not the one that a YAML library would choose. */
export const printManifest = (text: string, key: string): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata:\n    name: settings\n    namespace: shop\ndata:\n    ${key}: ${printBlock(text, 8)}`;

/** Commits the fault and plans its fix. `searchPath` is where Helm and Kustomize are. */
export async function planConfigFix(
  fault: ConfigFault,
  { provider = 'github', searchPath = '', hasExecutor = true } = {},
) {
  const { key, good, bad, toFiles, edits, valueFiles, type = { apiVersion: 'v1', kind: 'ConfigMap' } } = fault;
  const target = { kind: nameKindOf(type), namespace: 'shop', name: 'settings' };
  const toObject = (text: string): KubeObject => ({
    apiVersion: type.apiVersion,
    kind: target.kind,
    metadata: { namespace: 'shop', name: 'settings', uid: 'u1', labels: { 'argocd.argoproj.io/instance': 'shop' } },
    data: { [key]: text },
  });
  let live = toObject(bad);
  const host = await startGitHost('deploy', toFiles(edits ? bad : good, key));
  onTestFinished(host.stop);
  host.commit(toFiles(bad, key));
  const server = await startTestServer();
  const mappings = [{ cluster: 'demo', namespace: 'shop', path: 'shop', valueFiles }];
  const body = { provider, url: host.url, token, mappings };
  await server.send('POST', '/api/v1/repositories/deploy', { as: 'owner', body });
  const client = { get: async () => live, list: async () => [] };
  async function open(_cluster: string, identity: string) {
    if (hasExecutor || identity === 'reader') return client;
    throw new MendgateError('Forbidden', `no ${identity} identity is configured`, 'Add it.');
  }
  const ports = {
    ...server.ports,
    clusters: { ...server.ports.clusters, open },
    renderer: createRenderer(openPrograms(searchPath)),
  } as unknown as Ports;

  const reads = [...new Set([target.kind, ...consumerKinds] as const)].map((kind) => ({
    query: { verb: 'list' as const, kind, namespace: 'shop' },
    result: { is: 'objects' as const, objects: kind === target.kind ? [live] : [] },
  }));
  const cluster = createClusterState({ schema: 'mendgate.cluster-state/1', source: 'demo', at: server.now(), reads });
  const redact = (object: KubeObject) => createEvidenceRedactor('key').json(object);
  const params = edits
    ? { edits: edits.map((edit) => ({ ...edit, path: `data[${key}]` })) }
    : { fields: diffObjects(redact(toObject(good)), redact(live)) };
  const action = findAction(edits ? 'object.patch' : 'change.revert');
  if (action === undefined) throw new Error('the action is not registered');
  const draft = draftAction(action, { params: params as Record<string, Json> }, { target, cluster, guardrails });
  if ('refused' in draft) throw new Error(draft.refused);
  const { title, solution, writes } = draft;
  const steps = toSteps({ writes }, 'history');
  const drafted = {
    title,
    solution,
    diff: renderDiff(steps),
    rootCause: title,
    evidence: [],
    verification: {},
    steps,
  };
  const plan = adaptToManagers(drafted as unknown as Plan, writes);
  const proposal = await attachPullRequests(ports, {
    id: 'p1',
    tenant,
    incident: 'i1',
    cluster: 'demo',
    plan,
  } as Proposal);
  const step = proposal.plan.steps[0] as GitStep;
  const context = {
    ports,
    proposal,
    index: 0,
    now: server.now(),
    output: {},
    attempt: 'first',
  } as unknown as ExecutionContext;
  return {
    host,
    plan: proposal.plan,
    execute: () => gitExecutor.execute(step, context),
    rollBack: async () => gitExecutor.rollBack?.(step, context),
    observe: async (direction: 'forward' | 'rollback') => gitExecutor.observe?.(step, { ...context, direction }),
    /** Gives the live ConfigMap this version of the file. */
    sync(text: string) {
      live = toObject(text);
    },
    /** Reads the files of the repository from the branch of a pull request. */
    readPull: (index: number) =>
      Object.fromEntries(
        Object.keys(toFiles(bad, key)).map((path) => [
          path,
          Buffer.from(host.read(host.pulls[index]?.branch, path).content, 'base64').toString(),
        ]),
      ),
  };
}
