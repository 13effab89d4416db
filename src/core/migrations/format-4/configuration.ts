import { keys } from '../../platform/store/keys.ts';
import type { Conversion, ConversionContext } from '../migration.ts';

/** "Looks healthy" was reported as `recovered`. */
export function convertChannel(channel: { spec: { events?: string[] } }): object {
  const { events = [] } = channel.spec;
  if (!events.includes('recovered')) return channel;
  return { ...channel, spec: { ...channel.spec, events: [...events, 'looks_healthy'] } };
}

/** Sign-ins were not recorded. Without one, the service tokens of a user of an identity provider would stop at once. */
export const convertUser = (user: { identity?: object }, { now }: ConversionContext): object =>
  user.identity ? { ...user, signedInAt: now } : user;

interface Runbook {
  tenant: string;
  name: string;
  active?: { version: number };
  limitedTo?: string[];
}

/** A runbook runs only from a copy of its active version. */
export const convertRunbook: Conversion<Runbook> = async (record, { read }) => {
  const { tenant, name, active, limitedTo } = record.body;
  const version = active && (await read(keys.runbookVersion(tenant, name, active.version)));
  if (!version) return [record];
  return [record, { ...keys.activeRunbook(tenant, name), type: 'ACTIVERUNBOOK', body: { version, limitedTo } }];
};
