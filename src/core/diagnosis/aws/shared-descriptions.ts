import type { AwsDescription } from '../../../contracts/aws/evidence.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import type { Aws } from '../../platform/ports/aws.ts';

/**
 * Returns access to AWS that describes each resource once, because that takes several requests of an API quota. It is for
 * checks that are about the same moment, and must not outlive them.
 */
export function shareDescriptions(aws: Aws): Aws {
  const descriptions = new Map<string, Promise<AwsDescription | undefined>>();
  const open: Aws['open'] = async (location, ...access) => {
    const account = await aws.open(location, ...access);
    return {
      ...account,
      async describe(ref, settingsRead) {
        const key = JSON.stringify([account.id, location.region, formatAwsRef(ref), settingsRead]);
        const description = descriptions.get(key) ?? account.describe(ref, settingsRead);
        descriptions.set(key, description);
        return structuredClone(await description);
      },
    };
  };
  return { ...aws, open };
}
