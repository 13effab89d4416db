import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readDefaultConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import { toJsonSchema } from '../../../../src/core/llm/structured-output.ts';
import { buildTriageSchema } from '../../../../src/core/llm/triage.ts';

const folder = join(import.meta.dirname, '../../../../layers/default-config');

test('requests a short list, accepts a longer one, and drops repeated items', () => {
  const list = buildTriageSchema(readDefaultConfig(folder, folder).config.triage).shape.affectedServices;
  expect(toJsonSchema(list)).toMatchObject({ type: 'array', maxItems: 5 });
  expect(list.parse([...Array(10).fill('cart'), 'web'])).toEqual(['cart', 'web']);
});
