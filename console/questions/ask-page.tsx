import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Container from '@cloudscape-design/components/container';
import FormField from '@cloudscape-design/components/form-field';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Textarea from '@cloudscape-design/components/textarea';
import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useParams } from 'wouter';
import { navigate } from 'wouter/use-browser-location';
import type { PrivateQuestion } from '../../src/contracts/llm/private-thread.ts';
import { toIncidentRequest } from '../../src/views/questions/overview.ts';
import { api } from '../api/client.ts';
import { usePrivateThread, usePrivateThreads } from '../api/llm.ts';
import { queryKeys } from '../api/queries.ts';
import { canApprove, useCurrentUser, useSiteConfig } from '../app/session.ts';
import { RouterLink } from '../components/router-link.tsx';
import { ErrorAlert, QueryContent, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { useForm } from '../forms/use-form.ts';
import { CreateIncidentDialog } from '../incidents/create-incident-dialog.tsx';
import { questionField } from '../llm/questions.tsx';
import { AnsweredQuestion } from './answered-question.tsx';

const privacy = 'Nothing is changed, nobody is notified, and only you see the answer.';

/** Asks questions outside an incident, and shows the user's threads. */
export function AskPage(): ReactNode {
  const { thread } = useParams();
  return thread === undefined ? <NewThread /> : <Thread key={thread} id={thread} />;
}

function NewThread(): ReactNode {
  const threads = usePrivateThreads();
  return (
    <SpaceBetween size="l">
      <Container
        header={
          <Header variant="h1" description={privacy}>
            Ask
          </Header>
        }
      >
        <QuestionForm />
      </Container>
      <QueryContent query={threads} label="Your questions" lines={2}>
        {(items) =>
          items.length > 0 && (
            <Section title="Your questions">
              <ul className="mg-evidence mg-spaced">
                {items.map(({ id, title, updatedAt }) => (
                  <li key={id}>
                    <RouterLink href={`/ask/${id}`}>
                      <InlineText text={title} />
                    </RouterLink>
                    <Box variant="small">
                      <Time at={updatedAt} />
                    </Box>
                  </li>
                ))}
              </ul>
            </Section>
          )
        }
      </QueryContent>
    </SpaceBetween>
  );
}

function Thread({ id }: { id: string }): ReactNode {
  const query = usePrivateThread(id);
  const actions = (
    <SpaceBetween size="xs" direction="horizontal" alignItems="center">
      <RouterLink href="/ask">New question</RouterLink>
      <OpenIncidentButton questions={query.data?.questions ?? []} />
    </SpaceBetween>
  );
  return (
    <Container
      header={
        <Header variant="h1" description={privacy} actions={actions}>
          Ask
        </Header>
      }
    >
      <QueryContent query={query} label="Questions">
        {({ questions }) => (
          <SpaceBetween size="l">
            <div aria-live="polite">
              <SpaceBetween size="l">
                {questions.map((question) => (
                  <AnsweredQuestion key={question.id} question={question} />
                ))}
              </SpaceBetween>
            </div>
            <QuestionForm thread={id} isWaiting={questions.some(({ status }) => status === 'pending')} />
          </SpaceBetween>
        )}
      </QueryContent>
    </Container>
  );
}

/** A follow-up is seldom a title, so the incident gets the first question and the latest topic. */
function OpenIncidentButton({ questions }: { questions: readonly PrivateQuestion[] }): ReactNode {
  const openDialog = useDialog();
  const isAllowed = canApprove(useCurrentUser());
  const [first] = questions;
  if (!isAllowed || first === undefined) return null;
  const initial = toIncidentRequest({ ...first, overview: questions.findLast(({ overview }) => overview)?.overview });
  const dialog = (onClose: () => void) => <CreateIncidentDialog initial={initial} onClose={onClose} />;
  return <Button onClick={() => openDialog(dialog)}>Open an incident</Button>;
}

function QuestionForm({ thread, isWaiting = false }: { thread?: string; isWaiting?: boolean }): ReactNode {
  const client = useQueryClient();
  const { llm } = useSiteConfig();
  const isAllowed = canApprove(useCurrentUser());
  const form = useForm({
    fields: [questionField],
    async submit({ text = '' }) {
      const asked = await api.call('ask-private-question', { body: { text, thread } });
      await client.invalidateQueries({ queryKey: queryKeys.privateThreads });
      if (thread === undefined) navigate(`/ask/${asked.thread}`);
    },
  });
  if (!isAllowed) return <Box color="text-body-secondary">Only approvers can ask questions.</Box>;
  const description = llm
    ? 'Name a workload, a namespace or an AWS resource. The LLM answers from live data that you may read.'
    : 'Name a workload, a namespace or an AWS resource. Without an LLM, you get its health and recent changes.';
  return (
    <SpaceBetween size="s">
      <FormField
        label={thread ? 'Follow-up question' : questionField.label}
        description={thread ? undefined : description}
        stretch
        errorText={form.getError(questionField)}
      >
        <Textarea
          rows={2}
          placeholder={thread ? '' : 'Why is checkout slow?'}
          value={form.typed.text ?? ''}
          readOnly={form.isSaving}
          onChange={({ detail }) => form.edit({ text: detail.value })}
        />
      </FormField>
      {form.error && <ErrorAlert header="Failed to send the question" error={form.error} />}
      <Button variant="primary" disabled={form.isInvalid || isWaiting} loading={form.isSaving} onClick={form.submit}>
        Ask
      </Button>
    </SpaceBetween>
  );
}
