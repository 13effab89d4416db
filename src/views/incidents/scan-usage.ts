import { gigabyte, type ScanUsage } from '../../contracts/incidents/scan-usage.ts';

/** Describes the usage in one line, such as `2.40 of 20 GB scanned in 3 searches, about $0.01`. */
export function describeScanUsage({ searches, bytes, costUsd, maxBytes, aws }: ScanUsage): string {
  const scanned = `${(bytes / gigabyte).toFixed(2)} of ${maxBytes / gigabyte} GB scanned`;
  const cost = costUsd < 0.01 ? 'less than $0.01' : `about $${costUsd.toFixed(2)}`;
  const count = (number: number) => `${number} search${number === 1 ? '' : 'es'}`;
  return [
    ...(searches > 0 || !aws ? [`${scanned} in ${count(searches)}`] : []),
    ...(aws ? [`${aws.metrics} metrics and ${count(aws.searches)} in CloudWatch`] : []),
    cost,
  ].join(', ');
}
