import { setTimeout as sleep } from 'node:timers/promises';
import type { Channel } from '../../contracts/channels/channel.ts';
import type { SlackApp } from '../../contracts/channels/slack.ts';
import { loadHealth, updateHealth } from '../../core/notifications/channels/channels.ts';
import { handleSlackInteraction } from '../../core/notifications/channels/slack-clicks.ts';
import { handleSlackEvent } from '../../core/notifications/channels/slack-questions.ts';
import type { ConnectionLookup } from '../../core/platform/ports/connectors.ts';
import type { Ports } from '../../core/platform/ports/ports.ts';
import { indexes } from '../../core/platform/store/keys.ts';
import { iterateList } from '../../core/platform/store/read.ts';
import { schemas } from '../../core/platform/store/schemas.ts';
import { normalizeLine } from '../../text/text.ts';

type Envelope = { ack(): Promise<void>; body: unknown };

const syncIntervalMs = 10_000;
const connectTimeoutMs = 20_000;

const getAppKey = ({ tenant, spec }: Channel) => `${tenant}/${spec.credential}`;

/** Keeps one Socket Mode connection open for each Slack app that a channel uses and that has an app-level token. */
export class SlackSockets {
  private readonly sockets = new Map<string, { appToken: string; disconnect(): void }>();
  private readonly ports: Ports;
  private readonly lookup: ConnectionLookup;
  private readonly onError: (operation: string, error: unknown) => void;
  private timer: NodeJS.Timeout | undefined;
  private isStopped = false;

  constructor(ports: Ports, lookup: ConnectionLookup, onError: SlackSockets['onError']) {
    this.ports = ports;
    this.lookup = lookup;
    this.onError = onError;
  }

  /** Connects, and from then on follows changes to channels and credentials and replaces lost connections. */
  async start(): Promise<void> {
    await this.sync().catch((error) => this.isStopped || this.onError('Slack Socket Mode', error));
    clearTimeout(this.timer);
    if (!this.isStopped) this.timer = setTimeout(() => this.start(), syncIntervalMs).unref();
  }

  stop(): void {
    this.isStopped = true;
    clearTimeout(this.timer);
    for (const key of this.sockets.keys()) this.close(key);
  }

  private close(key: string): void {
    this.sockets.get(key)?.disconnect();
    this.sockets.delete(key);
  }

  private async sync(): Promise<void> {
    const { store } = this.ports;
    const results = new Map<string, string | undefined>();
    for await (const { value: channel } of iterateList(store, schemas.channel, {
      list: indexes.slackChannels(),
      limit: 100,
    })) {
      const key = getAppKey(channel);
      if (!results.has(key)) results.set(key, await this.ensureConnected(channel));
      const socketError = results.get(key);
      if (socketError !== (await loadHealth(store, channel))?.value.socketError)
        await updateHealth(store, channel, () => ({ socketError }));
    }
    for (const key of this.sockets.keys()) if (!results.has(key)) this.close(key);
  }

  /** Returns the reason if it fails. */
  private async ensureConnected(channel: Channel): Promise<string | undefined> {
    const key = getAppKey(channel);
    const app = { tenant: channel.tenant, credential: channel.spec.credential };
    try {
      const secret = await this.lookup.readSecret(app.tenant, app.credential);
      const appToken = secret.type === 'slack' ? secret.appToken : undefined;
      if (appToken === this.sockets.get(key)?.appToken) return undefined;
      this.close(key);
      if (appToken !== undefined) await this.connect(key, app, appToken);
      return undefined;
    } catch (error) {
      this.close(key);
      return normalizeLine(
        `Socket Mode cannot connect: ${error instanceof Error ? error.message : 'connection closed'}`,
        400,
      );
    }
  }

  private async connect(key: string, app: SlackApp, appToken: string): Promise<void> {
    const { createSlackSocket } = await import('../../adapters/channels/slack.ts');
    const client = await createSlackSocket(appToken);
    if (this.isStopped) return;
    const socket = { appToken, disconnect: () => void client.disconnect() };
    this.sockets.set(key, socket);
    client.on('disconnected', () => {
      if (this.sockets.get(key) === socket) this.sockets.delete(key);
    });
    client.on('interactive', ({ ack, body }: Envelope) => {
      ack()
        .then(() => handleSlackInteraction(this.ports, app, body))
        .catch((error) => this.onError('Slack interaction', error));
    });
    // Slack sends an event again unless it is acknowledged, so a failure loses no question.
    client.on('app_mention', ({ ack, body }: Envelope) => {
      handleSlackEvent(this.ports, app, body)
        .then(() => ack())
        .catch((error) => this.onError('Slack event', error));
    });
    const result = await Promise.race([client.start(), sleep(connectTimeoutMs, 'timeout', { ref: false })]);
    if (result === 'timeout') throw new Error('timed out');
  }
}
