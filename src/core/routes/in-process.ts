import type { Principal } from '../../contracts/auth/principal.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { copyAsJson } from '../../contracts/common/json.ts';
import { type Client, createClient } from '../../shared/api/client.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { ApiRequest, ApiResponse } from './handler.ts';

/** The handlers of a route group, with their port types erased. */
interface Handlers {
  readonly handle: Readonly<Record<string, (ports: never, request: ApiRequest) => Promise<ApiResponse>>>;
}

/**
 * Creates a client that calls route handlers in this process. It checks no role, so `user` must be an owner.
 *
 * @param ports - Those that the called routes use.
 */
export function createInProcessClient(groups: readonly Handlers[], ports: Partial<Ports>, user: Principal): Client {
  return createClient(async ({ route, params, query, init }) => {
    const handle = groups.find((group) => route.id in group.handle)?.handle[route.id];
    if (handle === undefined)
      throw new MendgateError('Internal', `route ${route.id} has no handler here`, 'This is a bug in Mendgate.');
    const bytes = new Uint8Array(await new Response(init.body).arrayBuffer());
    const { body, headers } = await handle(ports as never, { params, query, headers: init.headers, body: bytes, user });
    return { body: copyAsJson(body), etag: headers?.etag };
  });
}
