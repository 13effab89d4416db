import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { LlmSettings } from '../../src/contracts/config/llm.ts';
import { LlmTask, LlmTier } from '../../src/contracts/llm/call.ts';
import { api } from '../api/client.ts';
import { isOwner, useCurrentUser, useSiteConfig } from '../app/session.ts';
import { splitChoices } from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { QueryContent, Section } from '../components/section.tsx';
import { LlmSetupHint } from '../llm/reasoning.tsx';
import { FieldSection, numberField, type SettingForm, SettingFormPage } from './setting-form.tsx';

const taskLabels: Record<LlmTask, string> = {
  triage: 'Triage alerts',
  investigation: 'Investigate incidents',
  question: 'Answer questions',
  summary: 'Summarize incidents',
  reflection: 'Review failed fixes',
  drafting: 'Draft runbooks',
  editing: 'Suggest edits to files in Git',
  probing: 'Choose service probes',
  hypothesis: 'Explain failed service probes',
  ocr: 'Read uploaded images',
};
const logChoices = [
  { value: 'true', label: 'Sent after redaction' },
  {
    value: 'false',
    label: 'Never sent',
    description: 'The model sees no logs, termination messages or quotes from them.',
  },
];

/** Shows the LLM provider, and edits the budget and what the LLM is used for. */
export function LlmPage(): ReactNode {
  const { llm, mode } = useSiteConfig();
  return (
    <SettingFormPage
      name="llm"
      title="LLM"
      description="The provider, models and API key are part of the deployment, and cannot be changed here."
    >
      {(form) => (
        <>
          <LlmSetupHint />
          {llm && (mode === 'aws' ? <LastCall /> : <Models />)}
          <Budget {...form} />
          <Uses {...form} />
        </>
      )}
    </SettingFormPage>
  );
}

function Models(): ReactNode {
  const query = useQuery({
    queryKey: ['llm-models'],
    queryFn: async ({ signal }) => (await api.call('list-llm-models', { signal })).items,
  });
  return (
    <ResourceTable
      title="Models"
      description="A test sends a short prompt without incident data, and counts toward the budget."
      empty="No models"
      query={query}
      getName={({ tier }) => tier}
      columns={{ Model: ({ model }) => model, Tier: ({ tier }) => tier, Provider: ({ provider }) => provider ?? '-' }}
      test={
        isOwner(useCurrentUser()) &&
        (async (tier) => [await api.call('test-llm-model', { body: { tier: LlmTier.parse(tier) } })])
      }
    />
  );
}

/** On AWS, the functions that serve the API may not call a model, so the last call stands in for a test. */
function LastCall(): ReactNode {
  const query = useQuery({ queryKey: ['health'], queryFn: ({ signal }) => api.call('api-health', { signal }) });
  return (
    <Section title="Models" description="The stack configuration names the provider and the models.">
      <QueryContent query={query} label="The last call" lines={1}>
        {({ dependencies: { llm } }) =>
          llm === 'unknown' ? 'No call has been made yet.' : `Result of the last call: ${llm}`
        }
      </QueryContent>
    </Section>
  );
}

function Budget(form: SettingForm<'llm'>): ReactNode {
  const { perIncident, perDay } = form.document.budget;
  const { usd, tokens } = LlmSettings.shape.budget.shape.perDay.shape;
  return (
    <FieldSection
      form={form}
      title="Budget"
      description="When a limit is reached, incidents get the rule-based result. Days are in UTC."
      fields={[
        numberField('incidentUsd', 'US dollars per incident', perIncident.usd, usd),
        numberField('dayUsd', 'US dollars per day', perDay.usd, usd),
        numberField('incidentTokens', 'Tokens per incident', perIncident.tokens, tokens),
        numberField('dayTokens', 'Tokens per day', perDay.tokens, tokens),
      ]}
      toChanges={(values) => ({
        budget: {
          perIncident: { usd: Number(values.incidentUsd), tokens: Number(values.incidentTokens) },
          perDay: { usd: Number(values.dayUsd), tokens: Number(values.dayTokens) },
        },
      })}
    />
  );
}

function Uses(form: SettingForm<'llm'>): ReactNode {
  const { tasks, sendLogs = true } = form.document;
  return (
    <FieldSection
      form={form}
      title="Tasks and data"
      fields={[
        {
          name: 'tasks',
          label: 'Used to',
          initial: LlmTask.options.filter((task) => tasks[task].enabled).join(),
          multiple: true,
          choices: Object.entries(taskLabels).map(([value, label]) => ({ value, label })),
        },
        { name: 'sendLogs', label: 'Logs', initial: String(sendLogs), choices: logChoices },
      ]}
      toChanges={(values) => {
        const toTask = (task: LlmTask) => [
          task,
          { ...tasks[task], enabled: splitChoices(values.tasks).includes(task) },
        ];
        return {
          tasks: { ...tasks, ...Object.fromEntries(LlmTask.options.map(toTask)) },
          sendLogs: values.sendLogs === 'true',
        };
      }}
    />
  );
}
