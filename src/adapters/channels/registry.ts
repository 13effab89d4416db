import { createHmac, timingSafeEqual } from 'node:crypto';
import { ChannelCredential, type ChannelType } from '../../contracts/channels/channel.ts';
import type { SlackApp } from '../../contracts/channels/slack.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import type { ConnectionLookup } from '../../core/platform/ports/connectors.ts';
import type { Channels } from '../../core/platform/ports/notifications.ts';
import { CredentialMask } from '../../shared/common/credential-mask.ts';
import { normalizeLine } from '../../text/text.ts';
import { DeliveryError, type Driver } from './driver.ts';

/** The driver of each type of channel, loaded on first use. */
const drivers: { [T in ChannelType]: () => Promise<Driver<T>> } = {
  slack: async () => (await import('./slack.ts')).sendToSlack,
  teams: async () => (await import('./teams.ts')).sendToTeams,
  pagerduty: async () => (await import('./pagerduty.ts')).sendToPagerDuty,
  webhook: async () => (await import('./webhook.ts')).sendToWebhook,
};

function describeError(error: unknown, token: string | undefined): string {
  const mask = new CredentialMask(token);
  if (error instanceof MendgateError) return mask.text(`${error.message}. ${error.hint}`);
  return normalizeLine(mask.text(error instanceof Error ? error.message : String(error)), 400);
}

/** Creates the `Channels` port. Credentials are read for each request, so a rotation applies at once. */
export function createChannels({ readSecret }: Pick<ConnectionLookup, 'readSecret'>): Channels {
  async function readToken(tenant: string, credential: string): Promise<string> {
    const secret = await readSecret(tenant, credential);
    if (secret.type === 'slack') return secret.botToken;
    if (secret.type === 'token') return secret.token.trim();
    throw new Error(`channels cannot use a credential of type ${secret.type}`);
  }

  /** The caller is not yet authenticated, so errors must not reveal which credentials exist. */
  async function findSigningSecret({ tenant, credential }: SlackApp): Promise<string | undefined> {
    if (!ChannelCredential.safeParse(credential).success) return undefined;
    try {
      const secret = await readSecret(tenant, credential);
      return secret.type === 'slack' ? secret.signingSecret : undefined;
    } catch (error) {
      if (toMendgateError(error).code !== 'Unavailable') return undefined;
      throw new MendgateError('Unavailable', 'the signature could not be checked', 'Try again.');
    }
  }

  return {
    async send({ tenant, spec }, refs, message) {
      let token: string | undefined;
      try {
        token = await readToken(tenant, spec.credential);
        // TypeScript cannot correlate the driver with the spec.
        const driver = (await drivers[spec.type]()) as Driver<ChannelType>;
        const added = await driver({ spec, token, message, refs });
        return added === undefined ? { is: 'skipped' } : { is: 'sent', refs: added };
      } catch (error) {
        return {
          is: 'failed',
          reason: describeError(error, token),
          ...(error instanceof DeliveryError && error.retry),
        };
      }
    },
    async verifySlackRequest(app, { timestamp, signature, body }) {
      const secret = /^v0=[0-9a-f]{64}$/.test(signature) && (await findSigningSecret(app));
      if (!secret) return false;
      const expected = createHmac('sha256', secret).update(`v0:${timestamp}:`).update(body).digest();
      return timingSafeEqual(expected, Buffer.from(signature.slice(3), 'hex'));
    },
    async replyInSlack({ tenant, credential }, recipient, reply) {
      const token = await readToken(tenant, credential);
      const { postReply } = await import('./slack.ts');
      await postReply(token, recipient, reply).catch((error) => {
        throw new MendgateError('Unavailable', describeError(error, token), 'Check the request in the console.');
      });
    },
  };
}
