// The demo on MiniStack, which runs the complete stack.
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { type Duplex, pipeline } from 'node:stream';
import { EKS } from '@aws-sdk/client-eks';
import { proxy } from 'hono/proxy';
import * as z from 'zod';
import { simulatedClusterId } from '../../../src/contracts/deployment/simulation.ts';
import { type Emulator, getClientConfig, getMiniStackContext } from '../deploy.ts';
import { stopMiniStack } from '../down.ts';
import { account, startMiniStack } from '../up.ts';
import type { DemoTarget, Services } from './deployment.ts';
import { loopback } from './listen.ts';
import type { Email } from './mailbox.ts';

const SentEmail = z.object({
  To: z.array(z.string()),
  Subject: z.string(),
  BodyText: z.string(),
  BodyHtml: z.string(),
});
const SentEmails = z.object({ messages: z.record(z.string(), z.array(SentEmail)) });

/**
 * Starts a MiniStack whose functions use the given services.
 *
 * @param options.models - An OpenAI-compatible API, from which MiniStack serves Bedrock instead of the stand-in.
 */
export async function openMiniStackTarget(
  { region, models }: { region: string; models: string | undefined },
  { awsUrl, searchUrl }: Services,
  cleanup: AsyncDisposableStack,
): Promise<DemoTarget> {
  console.log('Starting MiniStack. The first run installs it.');
  const functionEnvironment = {
    AWS_ENDPOINT_URL_EKS: awsUrl,
    AWS_ENDPOINT_URL_STS: awsUrl,
    ...(models === undefined && { AWS_ENDPOINT_URL_BEDROCK_RUNTIME: awsUrl }),
  };
  const emulator = await startMiniStack({
    region,
    opensearch: searchUrl,
    functionEnvironment,
    ...(models && { models }),
  });
  // After a failure, the user needs the log.
  cleanup.defer(() => stopMiniStack(emulator.dir, { keep: Boolean(process.exitCode) }));
  console.log(`Its log is ${join(emulator.dir, 'ministack.log')}.`);
  // The stack's access entries need a cluster to belong to.
  await new EKS(getClientConfig(emulator)).createCluster({
    name: simulatedClusterId,
    roleArn: `arn:aws:iam::${account}:role/eks`,
    resourcesVpcConfig: {},
    accessConfig: { authenticationMode: 'API' },
  });
  return toMiniStackTarget(emulator);
}

/** Describes a running MiniStack to `deployDemo`. */
export const toMiniStackTarget = (emulator: Emulator): DemoTarget => ({
  emulator,
  host: loopback,
  sendsAlarmEvents: true,
  prepare: async ({ siteUrl }) => ({
    context: getMiniStackContext(emulator),
    connect({ ApiId, WebSocketApiId, Url = siteUrl }) {
      const gateway = `${emulator.endpoint}/_aws/execute-api`;
      return {
        forwardRequest: (raw, path) => proxy(`${gateway}/${ApiId}/$default${path}${new URL(raw.url).search}`, { raw }),
        forwardUpgrade: (request, socket) => forwardUpgrade(request, socket, new URL(`${gateway}/${WebSocketApiId}`)),
        // The links name the CloudFront domain, for which the site stands in.
        listEmails: () => listEmails(emulator, (body) => body.replaceAll(Url, siteUrl)),
      };
    },
  }),
});

async function listEmails({ endpoint }: Emulator, rewrite: (body: string) => string): Promise<Email[]> {
  const { messages } = SentEmails.parse(await (await fetch(`${endpoint}/_ministack/ses/messages`)).json());
  return Object.values(messages)
    .flat()
    .map((sent) => ({
      to: sent.To.join(', '),
      subject: sent.Subject,
      text: rewrite(sent.BodyText),
      html: rewrite(sent.BodyHtml),
    }));
}

function forwardUpgrade(request: IncomingMessage, socket: Duplex, api: URL): void {
  const upstream = connect(Number(api.port), api.hostname);
  const headers = Object.entries({ ...request.headers, host: api.host }).map(
    ([name, value]) => `${name}: ${value}\r\n`,
  );
  upstream.write(`GET ${api.pathname}${request.url} HTTP/1.1\r\n${headers.join('')}\r\n`);
  pipeline(socket, upstream, socket, () => upstream.destroy());
}
