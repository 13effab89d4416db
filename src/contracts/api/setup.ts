import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { defineRoutes } from './routes/route.ts';

/** An instruction, with a command or values to copy. */
export const SetupStep = z.strictObject({ text: z.string(), code: z.string().optional() });
export type SetupStep = z.infer<typeof SetupStep>;

export const ChecklistItem = z.strictObject({
  id: z.enum(['target', 'alert-source', 'channel', 'model', 'measure']),
  title: z.string(),
  isDone: z.boolean(),
  isRequired: z.boolean().describe('Whether no incident can reach a user without it.'),
  message: z.string().describe('What is connected, or what does not work without it.'),
  steps: z.array(SetupStep).describe('How to add it to this deployment. Empty once it is done.'),
});
export type ChecklistItem = z.infer<typeof ChecklistItem>;

export const Checklist = z.strictObject({
  items: z.array(ChecklistItem),
  testWebhook: z.string().optional().describe('The webhook for a test alert, once the required items are done.'),
});
export type Checklist = z.infer<typeof Checklist>;
nameSchema({ Checklist }, 'What is connected, and how to add what is missing.');

/** One part of the way from a webhook to a user. */
export const TestAlertCheck = z.strictObject({
  name: z.string(),
  status: z.enum(['ok', 'pending', 'failed', 'skipped']),
  message: z.string(),
  fix: z.string().optional().describe('What to do if it has failed or stays pending.'),
});
export type TestAlertCheck = z.infer<typeof TestAlertCheck>;

export const TestAlertProgress = z.strictObject({
  incident: z.string().optional(),
  checks: z.array(TestAlertCheck).describe('In the order in which the alert passes them. It ends at a pending one.'),
});
export type TestAlertProgress = z.infer<typeof TestAlertProgress>;
nameSchema({ TestAlertProgress }, 'How far a test alert has come.');

/** The route that leads an owner from a new server to a working one. */
export const setupRoutes = defineRoutes('setup', ['clock', 'store', 'settings', 'inventory', 'site', 'evidence'], {
  'get-checklist': {
    endpoint: 'GET /api/v1/setup',
    summary: 'List what is connected and what is missing',
    access: { role: 'owner' },
    response: Checklist,
  },
});

/** It has its own path, because on AWS the function that reads evidence sources cannot read stored evidence. */
export const testAlertRoutes = defineRoutes('test-alerts', ['store', 'objects', 'inventory', 'site'], {
  'get-test-alert': {
    endpoint: 'GET /api/v1/test-alerts/:delivery',
    summary: 'Follow a test alert to its incident, the cluster, the model and each channel',
    description: 'Pass the `delivery` of a webhook test without a payload, and poll until no check is `pending`.',
    access: { role: 'owner' },
    response: TestAlertProgress,
    errors: ['InvalidInput'],
  },
});
