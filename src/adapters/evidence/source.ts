import type * as z from 'zod';
import type { SignalSource } from '../../core/ports.ts';
import type { Credentials } from '../aws/assume-role.ts';

/** What a deployment supplies to an evidence source. */
export interface SourceContext {
  /** Reads the source's credential from its file or secret. Call it for every read, because credentials rotate. */
  readCredential?: (() => Promise<string>) | undefined;
  /** The EKS cluster and the credentials of its reader role. Always set for a source that has `awsActions`. */
  eks?: { cluster: string; region: string; credentials: () => Promise<Credentials> } | undefined;
}

/** One type of read-only evidence about a cluster, other than its API. */
export interface EvidenceSource<Config extends { type: string } = { type: string }> {
  /** What it reads, for the reference. */
  description: string;
  /**
   * Its entry in a cluster's `evidence`, with a literal `type`. The deployment adds the option for the credential.
   * Functions parse the parsed value again, so it may have defaults but no transforms.
   */
  config: z.ZodObject<{ type: z.ZodLiteral<Config['type']> }> & z.ZodType<Config>;
  /** The IAM actions that the reader role needs on all resources. Such a source is only for EKS clusters on AWS. */
  awsActions?: readonly string[];
  /** Runs on the first read. Import large clients here, because the CDK app and the CLI load every definition. */
  open(config: Config, context: SourceContext): SignalSource | Promise<SignalSource>;
}

/** Defines an evidence source, inferring the type of its configuration. */
export const defineEvidenceSource = <Config extends { type: string }>(source: EvidenceSource<Config>) => source;
