import type { Episode } from '../../../../contracts/learning/episode.ts';
import type { PlanSource, Proposal } from '../../../../contracts/remediation/remediation.ts';
import type { Choice } from '../../../planning/select-plan.ts';
import type { Write } from '../../../platform/ports/storage.ts';
import type { ProposalOptions } from '../create-proposal.ts';

/** What a source is given to build a remediation's next proposal. */
export interface RebuildOptions extends Required<ProposalOptions> {
  /** The proposal that is being replaced, and why. */
  previous: Proposal;
  reason: string;
  /** Set if an approver selected an alternative or entered values. */
  chosen: Choice | undefined;
  /** The remediation's latest failed attempt, which is not necessarily `previous`. */
  failure: Episode | undefined;
}

/** The next proposal, or why there is none. */
export type RebuildResult =
  | {
      proposal: Proposal;
      /** Replaces the remediation's source. `writes` store what it refers to. */
      source?: PlanSource;
      writes?: Write[];
    }
  | {
      refused: string;
      /** Set if no plan is needed any more. */
      isResolved?: boolean;
    };
