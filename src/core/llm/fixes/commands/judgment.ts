import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Command } from '../../../../contracts/remediation/command.ts';
import type { ActionRefusal } from '../../../actions/action.ts';
import type { InvestigationSubject } from '../../investigation/subject.ts';

/** What a command is judged against. */
export interface CommandContext {
  subject: InvestigationSubject;
  /** What the step is about. It decides the namespace, or the account and Region. */
  ref: Resource;
}

/** A command that may be shown. */
export interface Judgment {
  /** The command in a form that its program can read in only one way. */
  command: Command;
  /** True only if the command is known to change nothing. */
  isRead: boolean;
  /** Sentences for the user. They reach email and chat, so they must not quote the command. */
  cautions: string[];
  /** The typed action that makes the same change. */
  equivalent?: string | undefined;
  /** Why Mendgate does not run it. It completes "because". */
  userReason: string | undefined;
  /** Set if it deletes the object that the step is about. */
  deletesRef?: boolean;
}

/** Withholds a command for the harm that it can do. `reason` completes "because". */
export const withhold = (reason: string): ActionRefusal => ({
  refused: `the command guard withheld the command, because ${reason}`,
});

/** The harms for which a command is withheld, besides an unknown name. */
export const harms = {
  code: withhold(
    'it runs code that is downloaded or put together at run time, which nobody can review: write out what it should do, with programs that the container has',
  ),
  credential: withhold(
    'it can print a credential: read only what is not secret, and let a client take its password from a variable of its container',
  ),
  data: withhold('it destroys data wholesale: remove only the rows, files or objects that are at fault, by name'),
  denylist: withhold("it is on an owner's denylist: choose another remedy"),
} as const;

/** The caution for a command that removes something. */
export const removalCaution = 'It deletes something, which only a backup may bring back.';

/** The caution for a command that changes a role or a policy. */
export const accessCaution = 'It changes who has access.';
