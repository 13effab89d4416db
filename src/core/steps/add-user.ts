import * as z from 'zod';
import { CreateUserRequest } from '../../contracts/api/users.ts';
import { addUser } from '../platform/access/auth/users.ts';
import { defineStep } from './step.ts';

/** Creates a user when invoked directly by an administrator. This is how the first owner is added. */
export const addUserStep = defineStep({
  id: 'add-user',
  name: 'Add user',
  input: z.strictObject({ tenant: z.string(), request: CreateUserRequest }),
  async run(ports, { tenant, request }) {
    const { id, roles, signIn, invitedUntil } = await addUser(ports, {
      tenant,
      by: { kind: 'system', id: 'add-user' },
      input: request,
    });
    return { id, roles, signIn, ...(invitedUntil !== undefined && { invitedUntil }) };
  },
});
