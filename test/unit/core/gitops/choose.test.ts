import { expect, test } from 'vitest';
import { chooseEdit } from '../../../../src/core/gitops/proof/choose.ts';
import type { Proof } from '../../../../src/core/gitops/proof/prove.ts';

/** Each candidate edits the file that is named after its verdict. A question mark means that it needs proof. */
const choose = (...names: string[]) =>
  chooseEdit(
    names.map((name) => ({ files: [{ path: name, before: '', after: '' }], needsProof: name.endsWith('?') })),
    async ([file]) => ({ verdict: file?.path.replace('?', ''), reason: 'a reason' }) as Proof,
  );

test('prefers a proven edit, and otherwise takes a certain one with the reason that it is not proven', async () => {
  expect(await choose('unproven', 'disproved', 'proven?')).toEqual({
    candidate: expect.objectContaining({ needsProof: true }),
  });
  expect(await choose('unproven?', 'unproven')).toMatchObject({ candidate: { needsProof: false }, doubt: 'a reason' });
});

test.for(['disproved', 'unproven?'])('refuses an edit that is %s', async (name) => {
  await expect(choose(name)).rejects.toThrow('a reason');
});
