import { requireIncident } from '../incidents/transitions.ts';
import { askQuestion, listThread } from '../questions/incident/thread.ts';
import { askPrivately, listThreads, loadThread, nameThread, requireThread } from '../questions/private/threads.ts';
import { defineHandlers, ok } from './handler.ts';

/** Handlers for questions. One to the LLM is only queued; `process-llm-job` answers it. */
export const questionHandlers = defineHandlers('questions', {
  'ask-question': async (ports, { user, params, body }) => {
    const ref = { tenant: user.tenant, incident: params.incident, question: ports.ids.next() };
    return { status: 202, body: await askQuestion(ports, user, ref, body) };
  },
  'list-questions': async ({ store, clock }, { user, params }) => {
    const ref = { tenant: user.tenant, incident: params.incident };
    await requireIncident(store, ref);
    return ok({ items: await listThread(store, ref, clock.now()) });
  },
  'ask-private-question': async (ports, { user, body: { text, thread: continued } }) => {
    const question = ports.ids.next();
    if (continued !== undefined) await requireThread(ports.store, user, continued);
    const asked = { thread: continued ?? nameThread(ports.clock.now(), question), question };
    await askPrivately(ports, user, asked, { text });
    return { status: 202, body: asked };
  },
  'list-private-threads': async ({ store }, { user }) => ok({ items: await listThreads(store, user) }),
  'get-private-thread': async (ports, { user, params }) => ok(await loadThread(ports, user, params.thread)),
});
