import { MendgateError } from '../../contracts/common/errors.ts';
import { Name } from '../../contracts/connectors/credential.ts';
import { getCallerScope } from '../../contracts/tenancy/project.ts';
import {
  type Change,
  deleteConnection,
  deleteCredential,
  listConnections,
  listCredentials,
  putConnection,
  putCredential,
  requireConnection,
  requireCredential,
} from '../platform/access/connections/connections.ts';
import { redactText } from '../platform/common/redaction.ts';
import { defineHandlers, ok, okWithEtag, type UserRequest } from './handler.ts';

/** Reads who changes which named item. `code` is the error for an invalid name. */
export function parseChange<Param extends string>(
  request: UserRequest<NoInfer<Param>>,
  param: Param,
  code: 'InvalidInput' | 'NotFound',
): Change {
  const { tenant, id } = request.user;
  const name = Name.safeParse(request.params[param]).data;
  if (name !== undefined) return { tenant, by: { kind: 'user', id }, name, precondition: request.precondition };
  throw new MendgateError(code, 'the name is not valid', 'Use 1 to 63 lowercase letters, digits, - or _.');
}

/** Handlers for connections and credentials. None of them can read a credential's value. */
export const connectionHandlers = defineHandlers('connections', {
  'list-connections': async ({ store }, { user }) => ok({ items: await listConnections(store, user.tenant) }),
  'get-connection': async ({ store }, request) => {
    const { tenant, name } = parseChange(request, 'connection', 'NotFound');
    return okWithEtag(await requireConnection(store, tenant, name));
  },
  'put-connection': async (ports, request) => {
    const change = parseChange(request, 'connection', 'InvalidInput');
    await putConnection(ports, change, request.body);
    return okWithEtag(await requireConnection(ports.store, change.tenant, change.name));
  },
  'delete-connection': async (ports, request) =>
    ok(await deleteConnection(ports, parseChange(request, 'connection', 'NotFound'))),
  'test-connection': async ({ store, connectionTester }, request) => {
    const { tenant, name } = parseChange(request, 'connection', 'NotFound');
    await requireConnection(store, tenant, name);
    const result = await connectionTester.test(getCallerScope(request.user), name);
    return ok({ ...result, message: redactText(result.message) });
  },
  'list-credentials': async ({ store }, { user }) => ok({ items: await listCredentials(store, user.tenant) }),
  'get-credential': async ({ store }, request) => {
    const { tenant, name } = parseChange(request, 'credential', 'NotFound');
    return okWithEtag(await requireCredential(store, tenant, name));
  },
  'put-credential': async (ports, request) => {
    const change = parseChange(request, 'credential', 'InvalidInput');
    await putCredential(ports, { ...change, refuseRevoked: request.query.refuseRevoked === 'true' }, request.body);
    return okWithEtag(await requireCredential(ports.store, change.tenant, change.name));
  },
  'delete-credential': async (ports, request) =>
    ok(await deleteCredential(ports, parseChange(request, 'credential', 'NotFound'))),
});
