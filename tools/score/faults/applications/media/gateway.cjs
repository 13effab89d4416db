const { randomUUID } = require('node:crypto');
const { readFileSync } = require('node:fs');
const { createServer } = require('node:http');
const { setTimeout: sleep } = require('node:timers/promises');
const Redis = require('ioredis');

const config = JSON.parse(readFileSync(process.env.CONFIG_FILE, 'utf8'));
const log = (level, msg) => console.log(JSON.stringify({ time: new Date(), level, msg }));
const redis = new Redis({ ...config.redis, password: process.env.QUEUE_PASSWORD, socketTimeout: 3000 });
redis.options.retryStrategy = () => 2000;
redis.options.maxRetriesPerRequest = 1;
redis.on('error', (error) => log('error', `redis: ${error.message}`));

async function createCaption(text) {
  if (text.length > config.maxTextLength) throw new Error('text is too long');
  const id = randomUUID();
  await redis.lpush(config.queue, JSON.stringify({ id, text }));
  for (let waited = 0; waited < config.waitMs; waited += 200) {
    await sleep(200);
    const caption = await redis.get(`result:${id}`);
    if (caption !== null) return caption;
  }
  throw new Error(`job ${id} did not finish in ${config.waitMs} ms`);
}

async function route(url) {
  if (url.pathname === '/ready') return 'ok';
  if (url.pathname === '/formats') return 'srt,vtt';
  if (url.pathname === '/captions') return createCaption(url.searchParams.get('text'));
}

const server = createServer(async (request, response) => {
  try {
    const body = await route(new URL(request.url, 'http://gateway'));
    response.writeHead(body === undefined ? 404 : 200).end(body);
    if (request.url !== '/ready') log('info', `${request.method} ${request.url} ${response.statusCode}`);
  } catch (error) {
    log('error', `${request.method} ${request.url} 500: ${error.message}`);
    response.writeHead(500).end(error.message);
  }
});
server.listen(config.port, () => log('info', `listening on ${config.port}`));
