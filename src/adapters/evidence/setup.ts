import { createHash } from 'node:crypto';
import * as z from 'zod';
import { MendgateError, toInputError } from '../../contracts/common/errors.ts';
import {
  type EvidenceSourceType,
  formatOptionValue,
  type SourceOption,
  type StoredSource,
} from '../../contracts/diagnosis/evidence-sources.ts';
import type { CredentialValues } from '../../core/platform/ports/connectors.ts';
import type { EvidenceSetup } from '../../core/platform/ports/evidence-sources.ts';
import { type EvidenceConfig, evidenceSources, getEvidenceSource, listAwsActions } from './registry.ts';
import type { EvidenceSource } from './source.ts';

/** The part of the port that needs no credential store. */
export const sourceChecks: Pick<EvidenceSetup, 'parse' | 'hasSameAddress'> = {
  parse(input) {
    const config = parseStoredConfig(input);
    return { config, type: describeType(getEvidenceSource(config)), usesAws: listAwsActions(config).length > 0 };
  },
  hasSameAddress: (a, b) => getCredentialName(a) === getCredentialName(b),
};

/** Creates the port that validates stored sources and writes their credentials. */
export const createEvidenceSetup = (values: Omit<CredentialValues, 'read'>): EvidenceSetup => ({
  ...sourceChecks,
  listTypes: () => evidenceSources.map(describeType),
  putCredential: (tenant, source, value) => values.put(tenant, getCredentialName(source), value),
  removeCredential: (tenant, source) => values.remove(tenant, getCredentialName(source)),
});

const findType = (type: string): EvidenceSource | undefined =>
  evidenceSources.find(({ config }) => config.shape.type.value === type) as EvidenceSource | undefined;

/**
 * Validates the options of a stored source, both when it is saved and when it is opened.
 *
 * @throws MendgateError `InvalidInput`, also for an option that only the operator may set.
 */
export function parseStoredConfig(input: StoredSource['config']): EvidenceConfig {
  const source = findType(input.type);
  if (source === undefined) {
    const types = evidenceSources.map(({ config }) => config.shape.type.value);
    throw new MendgateError('InvalidInput', `unknown type of source: ${input.type}`, `Use ${types.join(', ')}.`);
  }
  const reserved = source.operatorOptions?.find((name) => input[name] !== undefined);
  if (reserved !== undefined)
    throw new MendgateError(
      'InvalidInput',
      `the option ${reserved} cannot be set through the API`,
      "Set it in the `evidence` of the server's cluster configuration.",
    );
  const parsed = source.config.safeParse(input);
  if (parsed.success) return parsed.data as EvidenceConfig;
  const names = describeType(source).options.map(({ name }) => name);
  throw toInputError(parsed.error, `The options are ${names.join(', ') || 'none'}.`);
}

/**
 * Returns the name of a stored source's credential. It has a hash of the address, so a source that is pointed elsewhere
 * has no credential, even if its record is changed directly. The name of a connection's credential never has a dot.
 */
export function getCredentialName({ name, config }: Pick<StoredSource, 'name' | 'config'>): string {
  const options = findType(config.type)?.credential?.addressOptions ?? Object.keys(config).sort();
  const address = JSON.stringify([config.type, ...options.map((option) => [option, config[option]])]);
  return `${name}.${createHash('sha256').update(address).digest('hex').slice(0, 32)}`;
}

function describeType({ title, description, config, credential, operatorOptions = [] }: EvidenceSource) {
  const { properties = {}, required = [] } = z.toJSONSchema(config, { io: 'input' });
  const options = Object.entries(properties as Record<string, z.core.JSONSchema.JSONSchema>)
    .filter(([name]) => name !== 'type' && !operatorOptions.includes(name))
    .map(
      ([name, schema]): SourceOption => ({
        name,
        kind: getKind(schema),
        description: schema.description ?? '',
        isRequired: required.includes(name),
        ...(schema.enum && { choices: schema.enum.map(String) }),
        ...(schema.default !== undefined && { default: formatOptionValue(schema.default) }),
      }),
    );
  return {
    type: config.shape.type.value,
    title,
    description,
    options,
    ...(credential && {
      credential: { description: credential.description, isRequired: credential.isRequired === true },
    }),
  } satisfies EvidenceSourceType;
}

function getKind({ type, items }: z.core.JSONSchema.JSONSchema): SourceOption['kind'] {
  if (type === 'array') return (items as z.core.JSONSchema.JSONSchema | undefined)?.type === 'string' ? 'list' : 'json';
  if (type === 'integer' || type === 'number') return 'number';
  return type === 'string' ? 'text' : type === 'boolean' ? type : 'json';
}
