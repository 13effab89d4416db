import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { keys } from '../platform/store/keys.ts';
import { requireItem } from '../platform/store/read.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep } from './step.ts';

/** Returns the encryption context of a self-test's task token. No approval request has the same one. */
export const getSelfTestContext = (id: string): string => `self-test:${id}`;

/**
 * The only step of an execution that a test alarm started. `incident` is the ID of the self-test. If the state waits for
 * a callback, the step stores the task token, as `wait-for-approval` does.
 */
export const runSelfTest = defineStep({
  id: 'run-self-test',
  name: 'Run self-test',
  input: z.strictObject({ ...StepInput.shape, token: z.string().min(1).nullable() }),
  async run({ store, encryptor }, { tenant, incident: id, token }) {
    const stored = await requireItem(store, schemas.selfTest, keys.selfTest(tenant, id), id);
    if (token === null) return {};
    const encryptedToken = await encryptor.encrypt(token, getSelfTestContext(id));
    const { ok } = await store.write([updateItem(schemas.selfTest, stored, { tenant, id, encryptedToken })]);
    if (!ok) throw new MendgateError('Contended', `${id} was changed by another function`, 'Try again.');
    return {};
  },
});
