import type { AwsAccess } from '../../adapters/aws-resources/accounts.ts';
import { addEvidencePermissions, EvidenceArn } from '../../adapters/evidence/permissions.ts';
import { AwsActionId } from '../../contracts/aws/changes.ts';
import { AwsRegion } from '../../contracts/aws/resources.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Aws } from '../../core/platform/ports/aws.ts';
import { buildReaderPolicy, defaultLogGroups, type IamPolicy } from '../../shared/aws/permissions.ts';
import { locateDocs } from './docs.ts';

/** The `--aws-*` options of `mendgate start`. */
export interface AwsOptions {
  awsRegion?: string[];
  awsProfile?: string;
  awsLogGroup?: string[];
  awsExecutionErrors?: boolean;
  awsAction?: string[];
  awsExecutorProfile?: string;
}

/**
 * Reads what the server may do in AWS. Without a Region it returns undefined, and no credentials are used.
 *
 * @throws MendgateError `InvalidInput` for invalid or incomplete options.
 */
export function readAwsAccess(options: AwsOptions): AwsAccess | undefined {
  const { awsRegion: regions = [], awsAction = [], awsProfile, awsExecutorProfile } = options;
  const actions = awsAction.map((id) => {
    const action = AwsActionId.safeParse(id).data;
    if (action !== undefined) return action;
    throw new MendgateError('InvalidInput', `unknown AWS action: ${id}`, `Use ${AwsActionId.options.join(', ')}.`);
  });
  const invalid = regions.find((region) => !AwsRegion.safeParse(region).success);
  if (invalid !== undefined)
    throw new MendgateError(
      'InvalidInput',
      `--aws-region ${invalid} is not a Region`,
      'Use one code per option, such as eu-west-1.',
    );
  if ((actions.length === 0) !== (awsExecutorProfile === undefined))
    throw new MendgateError(
      'InvalidInput',
      '--aws-action and --aws-executor-profile must be set together',
      'Set both, or neither for read-only access.',
    );
  if (regions.length === 0) {
    if ((awsProfile ?? awsExecutorProfile) === undefined) return undefined;
    throw new MendgateError(
      'InvalidInput',
      'an AWS profile requires --aws-region',
      'Name the Regions that Mendgate may read.',
    );
  }
  return {
    regions,
    actions,
    // A profile can allow more than the printed policy does.
    logGroups: options.awsLogGroup ?? defaultLogGroups,
    executionErrors: options.awsExecutionErrors,
    async connect(identity) {
      const profile = identity === 'executor' ? awsExecutorProfile : awsProfile;
      return profile === undefined ? {} : { profile };
    },
  };
}

/** Alerts wait for the lookup, so one that has failed is not repeated for each of them. */
const lookupPauseMilliseconds = 60_000;

/** Returns a function that looks up the account of the reader's credentials, and remembers it. */
export function createAccountLookup(aws: Aws): () => Promise<string | undefined> {
  const [region] = aws.regions;
  let lookup: Promise<string | undefined> | undefined;
  const lookUp = async () => {
    try {
      return (await aws.open({ region, isOwnAccount: true }, 'reader')).id;
    } catch {
      setTimeout(() => {
        lookup = undefined;
      }, lookupPauseMilliseconds).unref();
      return undefined;
    }
  };
  return () => {
    lookup ??= lookUp();
    return lookup;
  };
}

/**
 * Builds the reader's policy, with access to the resources of evidence sources.
 *
 * @throws MendgateError `InvalidInput` for an ARN that no source reads.
 */
export function buildLocalReaderPolicy(
  logGroups: readonly string[],
  evidence: readonly string[],
  options: { executionErrors?: boolean },
): IamPolicy {
  const { error } = EvidenceArn.array().safeParse(evidence);
  if (error === undefined) return addEvidencePermissions(buildReaderPolicy(logGroups, options), evidence);
  throw new MendgateError(
    'InvalidInput',
    `--evidence ${error.issues[0]?.message}`,
    `See ${locateDocs('docs/guides/evidence-sources.md')}.`,
  );
}
