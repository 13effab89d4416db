// The code of both functions. It has no SDK, whose loading would be most of a run's CPU time.
const { request } = require('node:http');

const { env } = process;
const getLines = (order) => order.lines;

function post(url, body, headers = {}) {
  return new Promise((resolve, reject) => {
    const call = request(url, { method: 'POST', headers, agent: false, timeout: 6000 }, async (response) => {
      resolve({ status: response.statusCode, text: (await response.toArray()).join('') });
    });
    call.on('timeout', () => call.destroy(new Error(`Request to ${url} timed out after 6000 ms`)));
    call.on('error', reject).end(JSON.stringify(body));
  });
}

async function callPartner(url, id) {
  const { status, text } = await post(url, { id }, { 'x-api-key': env.PARTNER_API_KEY ?? '' });
  if (status !== 200) throw new Error(`POST ${url} returned ${status}: ${text}`);
}

async function callAws(service, target, body) {
  const { status, text } = await post(env.AWS_ENDPOINT_URL, body, {
    'content-type': 'application/x-amz-json-1.0',
    'x-amz-target': target,
    'x-amz-security-token': env.AWS_SESSION_TOKEN,
    authorization: `AWS4-HMAC-SHA256 Credential=${env.AWS_ACCESS_KEY_ID}/20260101/${env.AWS_REGION}/${service}/aws4_request`,
  });
  if (status === 200) return;
  const error = JSON.parse(text);
  throw Object.assign(new Error(error.message ?? error.Message), { name: error.__type.split('#').pop() });
}

exports.accept = async (event) => {
  const order = JSON.parse(event.body);
  await callPartner(env.PRICING_URL, order.id);
  const MessageBody = JSON.stringify({ type: 'order', id: order.id, lines: getLines(order) });
  await callAws('sqs', 'AmazonSQS.SendMessage', { QueueUrl: env.QUEUE_URL, MessageBody });
  console.log(`Accepted order ${order.id}`);
  return { statusCode: 202, body: '{}' };
};

async function fulfill({ body }) {
  const { id, lines } = JSON.parse(body);
  await callPartner(env.PAYMENTS_URL, id);
  const Item = { id: { S: id }, invoice: { S: lines.repeat(8) } };
  await callAws('dynamodb', 'DynamoDB_20120810.PutItem', { TableName: env.TABLE_NAME, Item });
  console.log(`Stored order ${id}`);
}

exports.fulfill = async ({ Records }) => {
  const failure = (await Promise.allSettled(Records.map(fulfill))).find(({ status }) => status === 'rejected');
  if (failure) throw failure.reason;
};
