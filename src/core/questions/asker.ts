import type { Principal } from '../../contracts/auth/principal.ts';
import { isRevoked } from '../../contracts/auth/user.ts';
import { isLinkedTo } from '../../contracts/channels/slack.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { QuestionOrigin } from '../../contracts/llm/question.ts';
import { canAccessProject, findOwningProject } from '../../contracts/tenancy/project.ts';
import { canApprove } from '../approvals/approvers.ts';
import { resolvePrincipal } from '../platform/access/auth/authenticate.ts';
import { listProjects } from '../platform/access/tenancy/projects.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';

/** The user who asked a question, with the rights that they have now. */
export interface Asker {
  user: Principal;
  /** Why they may neither read the incident's target nor propose a change to it. Undefined if they may. */
  limit: string | undefined;
}

/** Loads the asker's current rights. Returns undefined if their sign-in has ended or they cannot see the incident. */
export async function loadAsker(
  store: Store,
  incident: Incident,
  origin: QuestionOrigin,
  now: Instant,
): Promise<Asker | undefined> {
  const user = await authenticateAgain(store, incident.tenant, origin, now);
  if (user === undefined || !canAccessProject(user, incident.project)) return undefined;
  return { user, limit: await findLimit(store, incident, user) };
}

/** Returns the asker with the rights that they have now, or undefined if their sign-in has ended. */
export async function authenticateAgain(
  store: Store,
  tenant: string,
  origin: QuestionOrigin,
  now: Instant,
): Promise<Principal | undefined> {
  const { by, credential } = origin;
  const user = (await loadItem(store, schemas.user, keys.user(tenant, by)))?.value;
  if (user === undefined || user.roles.length === 0 || isRevoked(user, origin)) return undefined;
  if (credential?.id === undefined) return user;
  if (credential.method === 'slack') {
    const account = await loadItem(store, schemas.slackAccount, keys.slackAccount(tenant, credential.id));
    return account && isLinkedTo(account.value, user) ? user : undefined;
  }
  const token = await loadItem(store, schemas.token, keys.token(credential.id));
  try {
    return token && (await resolvePrincipal(store, token.value, now));
  } catch (error) {
    if (error instanceof MendgateError && error.code === 'Unauthorized') return undefined;
    throw error;
  }
}

/** Asks for the same rights as running a diagnosis or submitting a plan. */
async function findLimit(store: Store, incident: Incident, user: Principal): Promise<string | undefined> {
  if (!canApprove(user)) return `${user.id} is not an approver`;
  if (user.credential?.scopes?.includes('propose') === false)
    return 'the service token does not have the propose scope';
  const owner = findOwningProject(await listProjects(store, incident.tenant), incident);
  return canAccessProject(user, owner) ? undefined : `the incident's target is outside the projects of ${user.id}`;
}

/**
 * Selects the earlier questions that the model may see with this one. Whoever writes text for the model can steer its
 * plan, so these are only the asker's own. A message from Slack may be forged, so it is seen only with another one.
 */
export const selectEarlierQuestions = (origins: readonly QuestionOrigin[], current: QuestionOrigin): QuestionOrigin[] =>
  origins.filter(
    ({ question, by, channel }) =>
      question !== current.question && by === current.by && (channel === undefined || current.channel !== undefined),
  );

/** Lists the users who could have written a question, or one that the model saw with it. */
export const listQuestionAuthors = (origins: readonly QuestionOrigin[], current: QuestionOrigin): string[] =>
  [current, ...selectEarlierQuestions(origins, current)].flatMap(({ by, credential }) => [
    by,
    ...(credential?.issuedBy ?? []),
  ]);
