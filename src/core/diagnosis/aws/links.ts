import type { AwsEvidence, AwsLink } from '../../../contracts/aws/evidence.ts';
import type { AwsRef } from '../../../contracts/aws/resources.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { listReached } from '../../evidence/aws/view.ts';

/** Adds the account and Region of the evidence to a reference. */
export const toAwsResource = ({ subject: { account, region } }: AwsEvidence, ref: AwsRef): Resource => ({
  ...ref,
  account,
  region,
});

/** Lists the links by which the objects of a cluster lead to a resource. */
export const listLinksTo = (aws: AwsEvidence, ref: Resource): AwsLink[] =>
  (aws.links ?? []).filter(
    ({ role, resource }) => role !== 'entry' && listReached(aws, resource).has(formatAwsRef(ref)),
  );

/** Lists the links from target groups and child alarms to objects in the cluster. */
export const listEntries = (aws: AwsEvidence | undefined): AwsLink[] =>
  (aws?.links ?? []).filter(({ role }) => role === 'entry');

/** Whether the evidence was read for an alarm on its own resources, and not to explain the objects of a cluster. */
export const isAboutAws = (aws: AwsEvidence): boolean =>
  (aws.links ?? []).length === 0 || (aws.alertMetrics.length > 0 && listEntries(aws).length === 0);
