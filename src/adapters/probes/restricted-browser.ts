import type { lookup } from 'node:dns';
import type { Browser, Page } from 'playwright-core';
import type { Prober } from '../../core/platform/ports/probes.ts';
import { buildSocketOptions, findRefusal, systemResolver, toEndpoint } from '../shared/outbound.ts';
import { type BrowserOptions, createPageRenderer, isRemoteBrowser } from './browser.ts';
import { restrictedProber } from './network.ts';

/**
 * Creates a browser probe for a server. An installed browser sends everything through a proxy that refuses metadata
 * addresses, which covers redirects, frames and scripts. A remote browser cannot use it, so its requests and
 * responses are checked through DevTools.
 */
export function createRestrictedRenderer(options: BrowserOptions): Prober['render'] {
  const isRemote = isRemoteBrowser(options.browser ?? '');
  const render = createPageRenderer({
    ...options,
    ...(isRemote ? { onConnect: filterRequests, watchPage } : { startProxy }),
  });
  return async (probe, seconds) => {
    const endpoint = toEndpoint(probe.url);
    if (isRemote) buildSocketOptions(endpoint);
    // Behind the proxy, the browser could not tell why a connection failed.
    else await restrictedProber.connect({ type: 'tcp', ...endpoint }, seconds);
    return render(probe, seconds);
  };
}

/** Unlike Playwright's routes, a session on the whole browser also sees redirects. */
async function filterRequests(browser: Browser): Promise<void> {
  const session = await browser.newBrowserCDPSession();
  session.on('Fetch.requestPaused', async ({ requestId, request }) => {
    const reply = (await isAllowed(request.url))
      ? session.send('Fetch.continueRequest', { requestId })
      : session.send('Fetch.failRequest', { requestId, errorReason: 'BlockedByClient' });
    // The page may have closed.
    await reply.catch(() => undefined);
  });
  await session.send('Fetch.enable', { patterns: [{ urlPattern: 'http*' }] });
}

async function isAllowed(url: string): Promise<boolean> {
  if (!URL.canParse(url)) return false;
  const { host, port } = toEndpoint(url);
  // A name may exist only in the browser's network.
  const answers = await systemResolver(host).catch(() => []);
  return answers.every(({ address }) => findRefusal({ host, port }, address) === undefined);
}

/** The browser resolves names itself and can get another answer, so this checks where each response came from. */
function watchPage(page: Page): () => Promise<void> {
  const servers: Promise<{ ipAddress: string; port: number } | null>[] = [];
  page.context().on('response', (response) => servers.push(response.serverAddr().catch(() => null)));
  return async () => {
    for (const server of await Promise.all(servers)) {
      const host = server?.ipAddress.replace(/[[\]]/g, '');
      const refusal = server && host && findRefusal({ host, port: server.port }, host);
      if (refusal) throw refusal;
    }
  };
}

async function startProxy() {
  const { Server, RequestError } = await import('proxy-chain');
  const server = new Server({
    host: '127.0.0.1',
    port: 0,
    prepareRequestFunction({ request: { url = '' }, isHttp }) {
      try {
        return { dnsLookup: buildSocketOptions(toEndpoint(isHttp ? url : `https://${url}`)).lookup as typeof lookup };
      } catch (error) {
        throw new RequestError((error as Error).message, 403);
      }
    },
  });
  await server.listen();
  return { url: `http://127.0.0.1:${server.port}`, close: () => server.close(true) };
}
