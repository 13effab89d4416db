import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Checkbox from '@cloudscape-design/components/checkbox';
import FormField from '@cloudscape-design/components/form-field';
import Select from '@cloudscape-design/components/select';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import Textarea from '@cloudscape-design/components/textarea';
import { useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useEffect, useState } from 'react';
import type { ApprovalRequestView, IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { AgentStep } from '../../src/contracts/llm/investigation.ts';
import { listSubmittedRequests, type Question, QuestionRequest } from '../../src/contracts/llm/question.ts';
import { api } from '../api/client.ts';
import { useConversations, useQuestions } from '../api/llm.ts';
import { queryKeys } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { canApprove, useCurrentUser, useSiteConfig } from '../app/session.ts';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { LlmLabel } from '../components/labels.tsx';
import { ErrorAlert, LazyDetails, QueryContent, Section } from '../components/section.tsx';
import { Time, useNowInstant } from '../components/time.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { useForm } from '../forms/use-form.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { CitedTextView } from './reasoning.tsx';
import { AgentSteps } from './steps.tsx';

/** Shows an incident's questions and answers, and the box for the next one if anybody could answer it. */
export function Questions({ details }: { details: IncidentDetails }): ReactNode {
  const incident = details.incident.id;
  const me = useCurrentUser();
  const submitted = listSubmittedRequests(details, me, useNowInstant());
  const canAsk = (useSiteConfig().llm || submitted.length > 0) && canApprove(me);
  const client = useQueryClient();
  const pollIntervalMs = usePollIntervalMs();
  const query = useQuestions(incident, pollIntervalMs);
  const isPending = query.data?.some(({ status, to }) => status === 'pending' && !to) ?? false;
  const conversations = useConversations(incident, isPending, pollIntervalMs).data;
  const finished = query.data?.filter(({ status }) => status !== 'pending').length;
  useEffect(() => {
    if (!finished) return;
    for (const queryKey of [queryKeys.llmCalls(incident), queryKeys.conversations(incident)])
      void client.invalidateQueries({ queryKey });
  }, [client, incident, finished]);
  if (!canAsk && !query.data?.length) return null;
  return (
    <Section title="Questions">
      <QueryContent query={query} label="Questions" lines={2}>
        {(questions) => (
          <SpaceBetween size="m">
            <ul className="mg-evidence mg-spaced" aria-live="polite">
              {questions.map((question) => (
                <QuestionItem
                  key={question.id}
                  incident={incident}
                  question={question}
                  steps={conversations?.find(({ id }) => id === question.id)?.steps ?? []}
                />
              ))}
            </ul>
            {canAsk && <QuestionForm details={details} submitted={submitted} />}
          </SpaceBetween>
        )}
      </QueryContent>
    </Section>
  );
}

const planIcons = { unconfirmed: 'pending', checking: 'loading', proposed: 'success', refused: 'warning' } as const;

interface QuestionItemProps {
  incident: string;
  question: Question;
  steps: readonly AgentStep[];
}

function QuestionItem({ incident, steps, question }: QuestionItemProps): ReactNode {
  const { text, by, at, to, status, answer, reply, failure, notes, plan } = question;
  return (
    <li>
      <Box variant="strong">
        <InlineText text={text} maxLength={2000} />
      </Box>
      <Box variant="small">
        <InlineText text={`${by} asked ${to ?? 'the LLM'}`} /> · <Time at={at} />
      </Box>
      <div className="mg-quote">
        {status === 'pending' && !to && <AgentSteps incident={incident} steps={steps} />}
        {status === 'pending' && (
          <StatusIndicator type={to ? 'pending' : 'loading'}>Waiting for the answer</StatusIndicator>
        )}
        {status === 'pending' && to && <AnswerButton question={question} />}
        {reply && <InlineText text={`${reply.by}: ${reply.text}`} maxLength={2300} />}
        {failure && (
          <StatusIndicator type={to ? 'stopped' : 'error'}>
            <InlineText text={failure} maxLength={1000} />
          </StatusIndicator>
        )}
        {answer && (
          <SpaceBetween size="xxs">
            <LlmLabel />
            <CitedTextView {...answer} />
          </SpaceBetween>
        )}
        {status !== 'pending' && steps.length > 1 && (
          <LazyDetails title={`${steps.length} steps`}>
            {() => <AgentSteps incident={incident} steps={steps} />}
          </LazyDetails>
        )}
        {notes?.map((note) => (
          <Box key={note} color="text-body-secondary">
            <Message text={note} maxLength={1000} />
          </Box>
        ))}
        {plan && (
          <StatusIndicator type={planIcons[plan.status]}>
            <Message text={plan.message} maxLength={1000} />
          </StatusIndicator>
        )}
      </div>
    </li>
  );
}

/** Lets an approver answer for the submitter. The asker cannot. */
function AnswerButton({ question: { by, approvalRequest = '' } }: { question: Question }): ReactNode {
  const me = useCurrentUser();
  const client = useQueryClient();
  const openDialog = useDialog();
  const submit = async ({ message = '' }: FormValues) => {
    await api.call('answer-question', { params: { approvalRequest }, body: { message } });
    await client.invalidateQueries();
  };
  if (!canApprove(me) || me.id === by) return null;
  const fields = [{ name: 'message', label: 'Your answer', multiline: true, required: true }];
  const dialog = (onClose: () => void) => (
    <FormDialog title="Answer" fields={fields} submit={submit} onClose={onClose} />
  );
  return (
    <div>
      <Button onClick={() => openDialog(dialog)}>Answer</Button>
    </div>
  );
}

/** The field of every form that asks a question. */
export const questionField: Field = {
  name: 'text',
  label: 'Your question',
  required: true,
  validate: (text) => QuestionRequest.safeParse({ text }).error?.issues[0]?.message,
};

/** `submitted` lists the requests whose submitter gets the question in place of the LLM. */
function QuestionForm({
  details,
  submitted,
}: {
  details: IncidentDetails;
  submitted: ApprovalRequestView[];
}): ReactNode {
  const client = useQueryClient();
  const [code, setCode] = useState('');
  const [replacePlan, setReplacePlan] = useState(false);
  const plans = submitted.map(({ code: value, proposal }) => ({
    value,
    label: toDisplayLine(details.proposals.find(({ id }) => id === proposal)?.plan.title ?? value),
  }));
  const plan = plans.find(({ value }) => value === code) ?? plans[0];
  const form = useForm({
    fields: [questionField],
    async submit({ text = '' }) {
      const body = plan ? { text, ...(plans.length > 1 && { plan: plan.value }) } : { text, replacePlan };
      await api.call('ask-question', { params: { incident: details.incident.id }, body });
      setReplacePlan(false);
      await client.invalidateQueries({ queryKey: queryKeys.incident(details.incident.id) });
    },
  });
  const recipient = plan
    ? 'It goes to whoever submitted the plan, which stays pending.'
    : 'The LLM answers from live data that you may read. If you ask for a fix, it needs approval like any other.';
  return (
    <SpaceBetween size="s">
      <FormField label={questionField.label} description={recipient} stretch errorText={form.getError(questionField)}>
        <Textarea
          rows={2}
          value={form.typed.text ?? ''}
          readOnly={form.isSaving}
          onChange={({ detail }) => form.edit({ text: detail.value })}
        />
      </FormField>
      {plan && plans.length > 1 && (
        <Select
          ariaLabel="The plan that it is about"
          options={plans}
          selectedOption={plan}
          onChange={({ detail }) => setCode(detail.selectedOption.value ?? '')}
        />
      )}
      {!plan && details.incident.status === 'waiting' && (
        <Checkbox checked={replacePlan} onChange={({ detail }) => setReplacePlan(detail.checked)}>
          If the answer proposes a fix, replace the plan that is waiting for approval
        </Checkbox>
      )}
      {form.error && <ErrorAlert header="Failed to send the question" error={form.error} />}
      <Button disabled={form.isInvalid} loading={form.isSaving} onClick={form.submit}>
        Ask
      </Button>
    </SpaceBetween>
  );
}
