const { once } = require('node:events');
const { readFileSync, rmSync, writeFileSync } = require('node:fs');
const { createServer } = require('node:http');
const { get } = require('node:https');
const Redis = require('ioredis');

const { PORT, LEDGER_URL, LEDGER_PASSWORD, CLIENT_TOKEN, RECEIPT_DIR, FEED_URL } = process.env;
const ca = readFileSync('/etc/partner/ca.crt');
const rates = { NOK: 11, CHF: 0.95 };
const ledger = new Redis(LEDGER_URL, { password: LEDGER_PASSWORD, socketTimeout: 3000, maxRetriesPerRequest: 1 });
ledger.options.retryStrategy = () => 2000;
ledger.on('error', (error) => console.error('ledger connection:', error.message));

async function convert(query) {
  const [feed] = await once(get(FEED_URL, { ca, signal: AbortSignal.timeout(2500) }), 'response');
  if (feed.resume().statusCode !== 200) throw new Error(`the feed answered ${feed.statusCode}`);
  const amount = Number(query.get('amount')) * rates[query.get('currency')];
  const receipt = await ledger.incr('receipts');
  writeFileSync(`${RECEIPT_DIR}/${receipt}`, String(amount));
  rmSync(`${RECEIPT_DIR}/${receipt}`);
  console.log(`receipt ${receipt}: ${amount} ${query.get('currency')}`);
  return String(amount);
}

async function route(request) {
  const url = new URL(request.url, 'http://rates');
  if (url.pathname === '/ready') return ledger.status === 'ready' ? [200, 'ok'] : [503, ledger.status];
  if (request.headers.authorization !== `Bearer ${CLIENT_TOKEN}`) return [401, 'invalid token'];
  return url.pathname === '/convert' ? [200, await convert(url.searchParams)] : [404, 'not found'];
}

const server = createServer(async (request, response) => {
  try {
    const [status, body] = await route(request);
    response.writeHead(status).end(body);
  } catch (error) {
    console.error(error);
    response.writeHead(500).end(error.message);
  }
});
server.listen(Number(PORT), () => console.log(`listening on ${PORT}`));
