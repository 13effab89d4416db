// An MCP server whose answers a test writes itself, so that they can break the protocol.
import type { ServerResponse } from 'node:http';
import { serve } from '../../../../support/connectors/helpers.ts';

interface Message {
  id?: number | string;
  method?: string;
  params?: { cursor?: string; protocolVersion?: string; capabilities?: object };
  error?: { code: number };
}
export type Respond = (message: Message, response: ServerResponse) => unknown;

export const sendJson = (response: ServerResponse, { id }: Message, result: object) =>
  response
    .writeHead(200, { 'content-type': 'application/json', 'mcp-session-id': 's1' })
    .end(JSON.stringify({ jsonrpc: '2.0', id, result }));

/** Starts a server that completes the handshake, and passes every other request to `respond`. */
export async function serveMcp(respond: Respond) {
  const messages: Message[] = [];
  const { url, requests } = await serve(({ body }, response) => {
    const message: Message = JSON.parse(body || '{}');
    messages.push(message);
    if (message.method === undefined || message.id === undefined) return response.writeHead(202).end();
    if (message.method !== 'initialize') return respond(message, response);
    const { protocolVersion } = message.params ?? {};
    return sendJson(response, message, { protocolVersion, capabilities: {}, serverInfo: { name: 'a', version: '1' } });
  });
  return { url: `${url}/mcp`, requests, messages };
}
