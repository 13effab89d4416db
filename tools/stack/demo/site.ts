// Stands in for CloudFront, which LocalStack lacks and whose emulation in MiniStack cannot reach API Gateway.
import type { IncomingMessage, Server } from 'node:http';
import type { Duplex } from 'node:stream';
import { runInNewContext } from 'node:vm';
import { getRequestListener } from '@hono/node-server';
import { tokenRouterCode } from '../../../lib/web/gateway-routes.ts';
import { loadConsoleFiles } from '../../../src/runtime/local/http/console-files.ts';
import { isConsolePath } from '../../../src/shared/deployment/console.ts';
import { type Email, mailboxPath, renderMailbox } from './mailbox.ts';

/** The services behind the site. */
export interface Backend {
  /** Sends a request to the HTTP API, with `path` in place of its own. */
  forwardRequest(request: Request, path: string): Promise<Response>;
  /** Hands a connection to the WebSocket API. */
  forwardUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
  /** Returns the sent emails, oldest first. */
  listEmails(): Promise<readonly Email[]>;
}

/** The function that the distribution runs for `/api/*`. */
const routeToken: (event: object) => { uri: string } = runInNewContext(`${tokenRouterCode}; handler`);

const banner =
  '<div class="mg-demo-banner" role="note"><strong>AWS emulator.</strong> Some services are stand-ins, which the terminal lists.</div>';

/** The stack cannot know that it runs on an emulator, so the site tells the user. */
async function addBanner(page: Response): Promise<Response> {
  const headers = new Headers(page.headers);
  headers.delete('content-length');
  return new Response((await page.text()).replace('<body>', `<body>${banner}`), { headers });
}

/** Makes a server offer the console, the HTTP API, the WebSocket API and the mailbox on one origin. */
export function serveSite(server: Server, backend: Backend, issuer: string): void {
  const files = loadConsoleFiles(undefined, [issuer]);
  const respond = async (raw: Request): Promise<Response> => {
    const { pathname } = new URL(raw.url);
    if (pathname === mailboxPath) return renderMailbox(await backend.listEmails());
    if (pathname === `${mailboxPath}.json`) return Response.json(await backend.listEmails());
    const request = { uri: pathname, headers: { authorization: { value: raw.headers.get('authorization') ?? '' } } };
    const { uri } = pathname.startsWith('/api/') ? routeToken({ request }) : request;
    const file = files.serve(raw.method, pathname);
    if (file === undefined) return backend.forwardRequest(raw, uri);
    return raw.method === 'GET' && isConsolePath(pathname) ? addBanner(file) : file;
  };
  server.on('request', getRequestListener(respond, { overrideGlobalObjects: false }));
  server.on('upgrade', backend.forwardUpgrade);
}
