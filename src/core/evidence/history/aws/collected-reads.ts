// Lets the change history use the reads of a diagnosis. Each description of a resource takes several requests of an API quota.
import type { AwsRef } from '../../../../contracts/aws/resources.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import type { Aws } from '../../../platform/ports/aws.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import { getAwsHistory } from '../list-changes.ts';
import type { AwsLocation } from './calls.ts';
import { loadBaseline, type ResourceRead } from './compare.ts';

/** The reads of one collection of evidence. */
export interface CollectedReads {
  /** The access to AWS that the collection must use. */
  aws: Aws;
  /** Returns the latest read of a resource, if there was one. */
  find(location: AwsLocation, ref: AwsRef): ResourceRead | undefined;
}

const toKey = ({ account, region }: AwsLocation, ref: AwsRef) => `${account} ${region} ${formatAwsRef(ref)}`;

/** Keeps each description that is read through the result, with the baseline from just before it. They are not masked, and stay in memory. */
export function keepReads(
  { aws, store, clock }: Pick<Ports, 'aws' | 'store' | 'clock'>,
  tenant: string,
): CollectedReads {
  const reads = new Map<string, ResourceRead>();
  const open: Aws['open'] = async (opened, ...access) => {
    const account = await aws.open(opened, ...access);
    const location = { account: account.id, region: opened.region ?? '' };
    const history = { store, tenant, cluster: getAwsHistory(location.region), location };
    return {
      ...account,
      async describe(ref, settingsRead) {
        if (settingsRead) return account.describe(ref, settingsRead);
        // A failure of the store must not become a gap in the evidence about AWS.
        const stored = await loadBaseline(history, ref).catch(() => 'unknown' as const);
        if (stored === 'unknown') return account.describe(ref);
        const readAt = clock.now();
        const description = await account.describe(ref);
        reads.set(toKey(location, ref), { stored, readAt, description: structuredClone(description) });
        return description;
      },
    };
  };
  return { aws: { ...aws, open }, find: (location, ref) => reads.get(toKey(location, ref)) };
}
