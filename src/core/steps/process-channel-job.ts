import { ChannelJob } from '../../contracts/channels/delivery.ts';
import { SlackAnswerJob } from '../../contracts/llm/private-thread.ts';
import { deliverToChannels } from '../notifications/channels/delivery.ts';
import { showAnswerInSlack } from '../notifications/channels/slack-answers.ts';
import { defineStep } from './step.ts';

/** Sends an incident's notifications to its channels, or a private answer to the Slack user who asked. Safe to retry. */
export const processChannelJob = defineStep({
  id: 'process-channel-job',
  name: 'Process channel job',
  input: ChannelJob.or(SlackAnswerJob),
  async run(ports, job) {
    await ('thread' in job ? showAnswerInSlack(ports, job) : deliverToChannels(ports, job));
    return {};
  },
});
