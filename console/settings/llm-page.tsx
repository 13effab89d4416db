import type { ReactNode } from 'react';
import { LlmSettings } from '../../src/contracts/config/llm.ts';
import { LlmTask } from '../../src/contracts/llm/call.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { useCurrentUser } from '../app/session.ts';
import { splitChoices, splitList } from '../components/form-dialog.tsx';
import { LlmSetupHint } from '../llm/reasoning.tsx';
import { LlmUsage } from '../llm/usage.tsx';
import { FieldSection, numberField, type SettingForm, SettingFormPage } from './setting-form.tsx';

const taskLabels: Record<LlmTask, string> = {
  triage: 'Triage alerts',
  investigation: 'Investigate incidents',
  question: 'Answer questions',
  reflection: 'Review failed fixes',
  drafting: 'Draft runbooks',
  editing: 'Suggest edits to files in Git',
  probing: 'Choose service probes',
  hypothesis: 'Explain failed service probes',
  ocr: 'Read uploaded images',
};
const clusterResourceChoices = [
  { value: 'false', label: 'Not read for a project', description: 'A project that owns the whole cluster reads them.' },
  { value: 'true', label: 'Read for every project' },
];
const logChoices = [
  { value: 'true', label: 'Sent after redaction' },
  {
    value: 'false',
    label: 'Never sent',
    description: 'The model sees no logs, termination messages or quotes from them.',
  },
];

/** The details of the LLM integration: its budget, what it is used for, and what it has cost. */
export function LlmPage(): ReactNode {
  const showsUsage = !getProjectLimit(useCurrentUser());
  return (
    <SettingFormPage name="llm" title="LLM budget and usage" description="The models are listed under Integrations.">
      {(form) => (
        <>
          <LlmSetupHint />
          <Budget {...form} />
          <QuestionBudget {...form} />
          <Uses {...form} />
          {showsUsage && <LlmUsage />}
        </>
      )}
    </SettingFormPage>
  );
}

function Budget(form: SettingForm<'llm'>): ReactNode {
  const { usd, tokens } = LlmSettings.shape.budget.shape.perDay.shape;
  return (
    <FieldSection
      form={form}
      title="Budget"
      description="When a limit is reached, incidents get the rule-based result. Days are in UTC."
      listFields={({ budget: { perIncident, perDay } }) => [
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

function QuestionBudget(form: SettingForm<'llm'>): ReactNode {
  const { perUser, shareOfDay } = LlmSettings.shape.questionBudget.unwrap().shape;
  return (
    <FieldSection
      form={form}
      title="Questions without an incident"
      description="When a limit is reached, a question gets only the health and recent changes."
      listFields={({ questionBudget }) => [
        numberField('questionUsd', 'US dollars per question', questionBudget.perQuestion.usd, perUser.shape.usd),
        numberField('userUsd', 'US dollars per user and day', questionBudget.perUser.usd, perUser.shape.usd),
        numberField(
          'shareOfDay',
          "Share of the day's budget after which they stop",
          questionBudget.shareOfDay,
          shareOfDay,
        ),
      ]}
      toChanges={(values, { questionBudget }) => ({
        questionBudget: {
          perQuestion: { ...questionBudget.perQuestion, usd: Number(values.questionUsd) },
          perUser: { ...questionBudget.perUser, usd: Number(values.userUsd) },
          shareOfDay: Number(values.shareOfDay),
        },
      })}
    />
  );
}

function Uses(form: SettingForm<'llm'>): ReactNode {
  return (
    <FieldSection
      form={form}
      title="Tasks and data"
      listFields={({ tasks, sendLogs = true, projectsMayRead }) => [
        {
          name: 'tasks',
          label: 'Used to',
          initial: LlmTask.options.filter((task) => tasks[task].enabled).join(),
          multiple: true,
          choices: Object.entries(taskLabels).map(([value, label]) => ({ value, label })),
        },
        { name: 'sendLogs', label: 'Logs', initial: String(sendLogs), choices: logChoices },
        {
          name: 'namespaces',
          feature: 'projects',
          label: 'Namespaces for all projects',
          description: 'System namespaces that the model may read for every project, such as kube-system.',
          initial: projectsMayRead?.namespaces.join(', '),
        },
        {
          name: 'clusterResources',
          feature: 'projects',
          label: 'Cluster-scoped custom resources',
          initial: String(projectsMayRead?.clusterResources ?? false),
          choices: clusterResourceChoices,
        },
      ]}
      toChanges={(values, { tasks }) => {
        const toTask = (task: LlmTask) => [
          task,
          { ...tasks[task], enabled: splitChoices(values.tasks).includes(task) },
        ];
        return {
          tasks: { ...tasks, ...Object.fromEntries(LlmTask.options.map(toTask)) },
          sendLogs: values.sendLogs === 'true',
          projectsMayRead: {
            namespaces: splitList(values.namespaces) ?? [],
            clusterResources: values.clusterResources === 'true',
          },
        };
      }}
    />
  );
}
