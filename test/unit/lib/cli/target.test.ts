import { expect, test } from 'vitest';
import { openTarget } from '../../../../lib/cli/target.ts';

test('names a missing cloud assembly before it asks for credentials', async () => {
  await expect(openTarget('missing.out')).rejects.toThrow('missing.out does not exist');
});
