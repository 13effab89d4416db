/** A runbook that needs no connection. */
export const manualRunbook = `# Owned by the mail team.
name: mail-queue
title: Drain the mail queue
match:
  alerts: [MailQueueBacklogGrowing]
steps:
  - name: Drain it
    manual: Drain the queue.
`;
