import { kinds, type ObjectRef } from '../kubernetes/core.ts';
import type { KubernetesStep } from '../remediation/step.ts';
import type { CommandLocation } from './location.ts';
import { chain, formatJson, formatWords, pipeJson } from './shell.ts';

/** Renders a Kubernetes write or its undo as kubectl commands. */
export function renderKubernetesStep(
  step: KubernetesStep,
  direction: 'forward' | 'rollback',
  { context }: CommandLocation,
): string {
  const { kind, namespace, name } = step.ref;
  const kubectl = (...args: string[]) => formatWords('kubectl', ...(context ? ['--context', context] : []), ...args);
  const scope = namespace === undefined ? [] : ['-n', namespace];
  switch (step.type) {
    case 'kubernetes.patch': {
      const patch = formatJson(direction === 'forward' ? step.patch : step.inverse);
      return kubectl(...scope, 'patch', kind.toLowerCase(), name, '--type=json', '-p', patch);
    }
    case 'kubernetes.create':
      return direction === 'forward'
        ? pipeJson(step.manifest, kubectl(...scope, 'create', '-f', '-'))
        : kubectl(...scope, 'delete', kind.toLowerCase(), name);
    case 'kubernetes.delete':
      return pipeJson(
        { preconditions: { uid: step.uid } },
        kubectl('delete', '--raw', formatPath(step.ref), '-f', '-'),
      );
    case 'kubernetes.evict':
      return chain(
        ...step.pods.map(({ uid, ...pod }) =>
          pipeJson(
            { apiVersion: 'policy/v1', kind: 'Eviction', metadata: pod, deleteOptions: { preconditions: { uid } } },
            kubectl('create', '--raw', `${formatPath({ kind: 'Pod', ...pod })}/eviction`, '-f', '-'),
          ),
        ),
      );
  }
}

function formatPath({ kind, namespace, name }: ObjectRef): string {
  const { group, version, plural } = kinds[kind];
  const scope = namespace === undefined ? [] : ['namespaces', namespace];
  const segments = [...(group ? ['apis', group] : ['api']), version, ...scope, plural, name];
  return `/${segments.map(encodeURIComponent).join('/')}`;
}
