import type { FieldPath, SourceChange } from '../../contracts/gitops/source.ts';

/** The values section for each kind other than workloads. Source: `helm create` and the Bitnami chart template. */
const sections = new Map([
  ['Service', ['service']],
  ['Ingress', ['ingress']],
  ['HorizontalPodAutoscaler', ['autoscaling', 'hpa']],
  ['PodDisruptionBudget', ['podDisruptionBudget', 'pdb']],
  ['ConfigMap', ['config', 'configMap', 'env']],
  ['PersistentVolumeClaim', ['persistence']],
  ['NetworkPolicy', ['networkPolicy']],
  ['ResourceQuota', ['resourceQuota']],
  ['LimitRange', ['limitRange']],
]);

const aliases = new Map([
  ['replicas', ['replicaCount', 'replicas']],
  ['env', ['env', 'extraEnv', 'extraEnvVars']],
  ['ingressClassName', ['className', 'ingressClassName']],
]);

/** Returns the container that a field belongs to, if any. */
export function findContainer(path: FieldPath): Exclude<FieldPath[number], string> | undefined {
  const segment = path.find((_, index) => path[index - 1] === 'containers' || path[index - 1] === 'initContainers');
  return typeof segment === 'string' ? undefined : segment;
}

/**
 * Lists the ways in which charts commonly express a field change as values, most common first. Each way is a set of
 * value changes. Those with equal `before` and `after` only identify it.
 */
export function listValueConventions(kind: string, change: SourceChange): SourceChange[][] {
  const container = findContainer(change.path);
  const start = container === undefined ? Math.max(0, change.path.lastIndexOf('spec')) : change.path.indexOf(container);
  const [field, ...rest] = change.path.slice(start + 1);
  if (typeof field !== 'string') return [];
  if (field === 'image' && container !== undefined) return listImageConventions(change);
  const paths: FieldPath[] = (aliases.get(field) ?? [field]).map((name) => [name, ...rest]);
  const [element, ...inner] = rest;
  if (field === 'env' && typeof element === 'object' && inner[0] === 'value')
    paths.push(['env', String(element.value)]);
  if (kind === 'Service' && field === 'ports' && inner.length > 0) paths.unshift(inner);
  if (kind === 'PersistentVolumeClaim' && field === 'resources') paths.unshift(['size']);
  const inSections = sections.get(kind)?.flatMap((section) => paths.map((path) => [section, ...path]));
  return (inSections ?? paths).map((path) => [{ ...change, path }]);
}

function listImageConventions(change: SourceChange): SourceChange[][] {
  const patterns = [
    /^(?<repository>[^@]+):(?<tag>[^/:@]+)$/,
    /^(?<registry>[^/]+)\/(?<repository>[^@]+):(?<tag>[^/:@]+)$/,
  ];
  const split = patterns.flatMap((pattern) => {
    const [before, after] = [change.before, change.after].map((image) => pattern.exec(String(image))?.groups);
    if (before === undefined || after === undefined) return [];
    return [Object.keys(before).map((key) => ({ path: ['image', key], before: before[key], after: after[key] }))];
  });
  return [...split, [{ ...change, path: ['image'] }]];
}
