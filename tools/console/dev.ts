// Usage: node tools/console/dev.ts [--server URL] [--token T] [--port N]
// Serves the console with hot reload and proxies API requests to a local server (the default) or an AWS deployment.
// Listens on loopback only, because it adds the token to every request.
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { createServer } from 'vite';
import { routes } from '../../src/contracts/api/routes/registry.ts';
import { consoleConfig } from './config.ts';

const { values } = parseArgs({
  options: {
    server: { type: 'string' },
    token: { type: 'string' },
    data: { type: 'string' },
    port: { type: 'string', default: '4655' },
  },
});
const data = values.data ?? join(process.env.XDG_DATA_HOME ?? join(homedir(), '.local', 'share'), 'mendgate');
const target =
  values.server ?? (JSON.parse(readFileSync(join(data, 'server.json'), 'utf8')) as { address: string }).address;
const token = values.token ?? process.env.MENDGATE_TOKEN ?? readFileSync(join(data, 'owner.token'), 'utf8').trim();

const proxy = {
  target,
  changeOrigin: true,
  headers: { authorization: `Bearer ${token}`, origin: new URL(target).origin },
};
const pathPrefixes = [...new Set(routes.map(({ path }) => `/${path.split('/')[1]}`))];
const server = await createServer({
  ...consoleConfig,
  logLevel: 'info',
  server: {
    host: '127.0.0.1',
    port: Number(values.port),
    strictPort: true,
    proxy: { ...Object.fromEntries(pathPrefixes.map((prefix) => [prefix, proxy])), '/live': { ...proxy, ws: true } },
  },
});
await server.listen();
server.printUrls();
