import type { Json } from '../../../../src/contracts/common/json.ts';
import { getField, getPodSpec, getTemplatePath, type Manifest, type Path } from '../manifests.ts';
import { buildChange } from './fields.ts';
import type { Operator, OperatorInput, Schema } from './operator.ts';

/** Fields with which a case could affect the node or the other cases. */
const unsafeFields = /^(host(?!name|Aliases)|privileged|capabilities|procMount|externalIPs|resources|overhead)/;

const words = ['default', 'standard', 'restricted', 'primary', 'batch', 'true'];

function resolve(schema: Schema, input: OperatorInput): Schema {
  const name = (schema.$ref ?? schema.allOf?.[0]?.$ref)?.split('/').at(-1);
  return input.schemas[name ?? ''] ?? schema;
}

const listProperties = ({ properties = {} }: Schema): [string, Schema][] =>
  Object.entries(properties).filter(([name]) => !unsafeFields.test(name));

/** Generates a small value of a schema: an object gets its required properties and one more. */
function generateValue(reference: Schema, input: OperatorInput): Json {
  const { random } = input;
  const schema = resolve(reference, input);
  if (schema.enum) return random.pick(schema.enum);
  if (schema.type === 'string') return random.pick(words);
  if (schema.type === 'boolean') return random.chance(0.5);
  if (schema.items) return [generateValue(schema.items, input)];
  if (schema.additionalProperties) return { [random.pick(words)]: generateValue(schema.additionalProperties, input) };
  if (schema.type !== 'object') return random.pick([0, 1, 1000, 8443]);
  const properties = listProperties(schema);
  const [extra] = random.shuffle(properties);
  const chosen = properties.filter((property) => property === extra || schema.required?.includes(property[0]));
  return Object.fromEntries(chosen.map(([name, property]) => [name, generateValue(property, input)]));
}

/** Lists the places in an object where a field can be added, with the names of their schemas. */
function listSections(manifest: Manifest): { manifest: Manifest; path: Path; type: string }[] {
  if (manifest.kind === 'Service') return [{ manifest, path: ['spec'], type: 'core.v1.ServiceSpec' }];
  const containers = getPodSpec(manifest)?.containers;
  if (containers === undefined) return [];
  const pod = [...getTemplatePath(manifest), 'spec'];
  return [
    { manifest, path: ['spec'], type: `${manifest.apiVersion.replace('/', '.')}.${manifest.kind}Spec` },
    ...containers.flatMap(({ name }) => [
      { manifest, path: pod, type: 'core.v1.PodSpec' },
      { manifest, path: [...pod, 'containers', name], type: 'core.v1.Container' },
    ]),
  ];
}

/** Adds a field that the API server's schema allows and the manifest does not have. */
export const addField: Operator = (input) => {
  const { application, random, schemas } = input;
  const absent = application.manifests.flatMap(listSections).flatMap(({ manifest, path, type }) =>
    listProperties(schemas[`io.k8s.api.${type}`] ?? {})
      .map(([name, schema]) => ({ manifest, path: [...path, name], schema }))
      .filter((field) => getField(manifest, field.path) === undefined),
  );
  const field = random.pick(absent);
  const value = generateValue(field.schema, input);
  return buildChange(field, value, `added as ${JSON.stringify(value)}`, random);
};
