// Builds docs/reference/configuration.schema.json, with which editors complete and check a configuration file.

import * as z from 'zod';
import { SettingName, settingSchemas } from '../src/contracts/config/settings.ts';
import { Configuration } from '../src/contracts/configuration/document.ts';
import { settingDescriptions } from '../src/views/config/settings.ts';

type Schema = z.core.JSONSchema.JSONSchema;

/** Describes the merge patches of an object: each field can be left out or be null. A list is replaced as a whole. */
function toPatch({ required: _required, default: _default, ...schema }: Schema): Schema {
  const toField = (field: unknown) =>
    typeof field === 'object' ? { anyOf: [toPatch(field as Schema), { type: 'null' as const }] } : (field as boolean);
  const { properties, additionalProperties } = schema;
  const fields = Object.entries(properties ?? {}).map(([key, field]) => [key, toField(field)]);
  return {
    ...schema,
    ...(properties && { properties: Object.fromEntries(fields) }),
    ...(additionalProperties && { additionalProperties: toField(additionalProperties) }),
  };
}

/** Returns the JSON Schema of a configuration document. */
export function buildConfigurationJsonSchema(): object {
  const settings = z.strictObject(
    Object.fromEntries(
      SettingName.options.map((name) => [name, settingSchemas[name].optional().describe(settingDescriptions[name])]),
    ),
  );
  const options = { io: 'input', target: 'draft-7', unrepresentable: 'any' } as const;
  const document = z.toJSONSchema(Configuration.omit({ settings: true }), options);
  const { $schema: _, ...complete } = z.toJSONSchema(settings, options);
  const { description } = Configuration.shape.settings;
  return {
    title: 'Mendgate configuration',
    ...document,
    properties: { ...document.properties, settings: { description, anyOf: [toPatch(complete), { type: 'null' }] } },
  };
}
