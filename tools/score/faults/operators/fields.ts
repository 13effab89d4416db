import type { Json } from '../../../../src/contracts/common/json.ts';
import type { Change } from '../change.ts';
import { getId, getPodSpec, isContainer, listChildren, listFields, type Manifest, type Path } from '../manifests.ts';
import type { Random } from '../random.ts';
import type { Operator } from './operator.ts';
import { editLine, mutateNumber, mutateString } from './values.ts';

/** Fields that identify an object or cannot be updated. */
const fixedFields =
  /^(apiVersion|kind|metadata|roleRef|spec\.(selector\.matchLabels|serviceName|volumeClaimTemplates|clusterIP))\b/;

const isFile = (value: Json): value is string => typeof value === 'string' && value.includes('\n');

/** Picks a field. Objects with many fields are more likely, but not in proportion, so that small ones are reached. */
function pickField(manifests: readonly Manifest[], random: Random, accepts: (value: Json) => boolean) {
  const objects = manifests.flatMap((manifest) => {
    const fields = listFields(manifest).filter(
      ({ path, value }) => !fixedFields.test(path.join('.')) && accepts(value),
    );
    return Array.from({ length: Math.ceil(Math.sqrt(fields.length)) }, () => ({ manifest, fields }));
  });
  const { manifest, fields } = random.pick(objects);
  return { manifest, ...random.pick(fields) };
}

/** Builds a change. Half of the changes to configuration also roll out the workloads that read it. */
export function buildChange(
  { manifest, path }: { manifest: Manifest; path: Path },
  value: Json | undefined,
  summary: string,
  random: Random,
): Change {
  const restartsConsumers = ['ConfigMap', 'Secret'].includes(manifest.kind) && random.chance(0.5);
  return {
    object: getId(manifest),
    path: [...path],
    ...(value !== undefined && { value }),
    ...(restartsConsumers && { restartsConsumers }),
    summary: path.length === 0 ? summary : `${path.join('.').replace(/^spec\..*template\.spec\./, '')}: ${summary}`,
  };
}

/** Returns the path of the first container of a Deployment or StatefulSet. */
export const getContainerPath = (manifest: Manifest): Path => [
  'spec',
  'template',
  'spec',
  'containers',
  getPodSpec(manifest)?.containers[0]?.name ?? '',
];

/** Sets or removes a field or an object. A change to a ConfigMap's data also rolls out the workloads that read it. */
export function setTo(manifest: Manifest, path: Path, value: Json | undefined): Change {
  const field = path.length === 0 ? 'the object' : path.slice(-2).join('.');
  const result = value === undefined ? 'removed' : isContainer(value) || isFile(value) ? 'added' : `set to ${value}`;
  return {
    object: getId(manifest),
    path: [...path],
    ...(value !== undefined && { value }),
    ...(path[0] === 'data' && { restartsConsumers: true }),
    summary: `${field} ${result}`,
  };
}

/** Gives a field another value. */
export const changeField: Operator = ({ application: { manifests }, random }) => {
  const field = pickField(manifests, random, (value) => !isContainer(value) && !isFile(value));
  const others = manifests
    .flatMap((manifest) => listFields(manifest))
    .flatMap(({ path, value }) => (path.at(-1) === field.path.at(-1) && typeof value === 'string' ? [value] : []));
  let value: Json = !field.value;
  if (typeof field.value === 'string') value = mutateString(field.value, others, random);
  if (typeof field.value === 'number') value = mutateNumber(field.value, random);
  // Many pods would overload the machine.
  if (field.path.at(-1) === 'replicas') value = Math.min(Number(value), 3);
  if (value === field.value) return undefined;
  return buildChange(field, value, `${JSON.stringify(field.value)} becomes ${JSON.stringify(value)}`, random);
};

/** Removes a field, a list item or a whole section. */
export const removeField: Operator = ({ application, random }) => {
  const field = pickField(application.manifests, random, () => true);
  return buildChange(field, undefined, 'removed', random);
};

/** Edits one line of a configuration file. */
export const editConfiguration: Operator = ({ application, random }) => {
  const field = pickField(application.manifests, random, isFile);
  const { text, summary } = editLine(String(field.value), random);
  return buildChange(field, text, summary, random);
};

/** Deletes an object. */
export const deleteObject: Operator = ({ application, random }) =>
  buildChange({ manifest: random.pick(application.manifests), path: [] }, undefined, 'deleted', random);

/** Changes a password in a Secret, but not in the running server. */
export const rotateSecret: Operator = ({ application, random }) => {
  const manifest = random.pick(application.manifests.filter(({ kind }) => kind === 'Secret'));
  const [key] = random.pick(listChildren(manifest.stringData).filter(([name]) => /password|token/.test(name)));
  return buildChange({ manifest, path: ['stringData', key] }, 'maple-river-90', 'rotated', random);
};
