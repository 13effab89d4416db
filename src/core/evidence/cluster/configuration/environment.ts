import type { Container, PodTemplate } from '../../../../contracts/kubernetes/core.ts';

/** Returns the names of the variables that a container sets by value or reference. Empty values count as unset. */
export function getVariableNames(container: Container | undefined): ReadonlySet<string> {
  return new Set(
    (container?.env ?? [])
      .filter((variable) => variable.valueFrom !== undefined || (variable.value ?? '') !== '')
      .map((variable) => variable.name),
  );
}

/** Finds a container or init container in a pod template by name. */
export const findContainer = (template: PodTemplate, name: string): Container | undefined =>
  [...template.spec.containers, ...(template.spec.initContainers ?? [])].find((container) => container.name === name);

/** Lists a container's `envFrom` sources, whose variable names are not visible in the template. */
export const listEnvSources = (container: Container | undefined): readonly unknown[] =>
  Array.isArray(container?.envFrom) ? container.envFrom : [];

/**
 * Lists the variable names that a framework setting may map to. `database_url` (pydantic) and `database.url` (Spring)
 * map to `DATABASE_URL`; `Mail:Key` (.NET) maps to `Mail__Key`.
 */
export const listVariableSpellings = (name: string): readonly string[] => [
  name,
  name.includes(':') ? name.replaceAll(':', '__') : name.replaceAll(/[.-]/g, '_').toUpperCase(),
  name.replaceAll('.', ''),
];

/** Lists the Secrets from which a container reads environment variables. */
export function listEnvSecrets(container: Container | undefined): string[] {
  const sources = [...listEnvSources(container), ...(container?.env ?? []).map(({ valueFrom }) => valueFrom)];
  const names = sources.map((source) => {
    const { secretRef, secretKeyRef } = (source ?? {}) as Record<string, { name?: unknown } | undefined>;
    return (secretRef ?? secretKeyRef)?.name;
  });
  return [...new Set(names.filter((name) => typeof name === 'string'))];
}
