import { expect, test } from 'vitest';
import * as z from 'zod';
import { awsCauses } from '../../../src/core/diagnosis/causes/aws/registry.ts';
import { causes } from '../../../src/core/diagnosis/causes/registry.ts';
import { mendgate } from '../../support/process/run-cli.ts';

const Causes = z.object({
  items: z.array(
    z.looseObject({
      id: z.string().regex(/^[a-z-]+\.[a-z-]+$/),
      title: z.string().min(5),
      kinds: z.array(z.string()).min(1),
      requiredKinds: z.array(z.string()),
      actions: z
        .array(z.looseObject({ id: z.string(), risk: z.string(), title: z.string(), executable: z.boolean() }))
        .min(1),
    }),
  ),
  cursor: z.null(),
});

test('lists every cause once with its resource kinds, evidence and actions', async () => {
  const { code, stdout } = await mendgate('catalog', 'causes', '--format', 'json');
  expect(code).toBe(0);
  const { items } = Causes.parse(JSON.parse(stdout));
  expect(items.map((item) => item.id)).toEqual([...causes, ...awsCauses].map((item) => item.id).sort());
  const memory = items.find((item) => item.id === 'pod.memory-limit-exceeded');
  expect(memory?.actions.find(({ id }) => id === 'workload.set-resources')).toMatchObject({
    executable: true,
    risk: 'medium',
  });
});
