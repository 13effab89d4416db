import type { CommandDefinition } from '../define-command.ts';

/** A command as its parent's help lists it. One without `load` is only a group of `commands`. */
export interface CommandEntry {
  name: string;
  summary: string;
  /** Set if only `help --all` lists it. */
  isOptional?: true;
  /** If set, only `help --all` lists the other options. */
  mainOptions?: readonly string[];
  load?: () => Promise<CommandDefinition>;
  /** Subcommands that are loaded separately, after those that `load` defines. */
  commands?: readonly CommandEntry[];
}

const command = (
  name: string,
  summary: string,
  load: () => Promise<CommandDefinition>,
  ...commands: CommandEntry[]
): CommandEntry => ({ name, summary, load, commands });

const optional = (entry: CommandEntry): CommandEntry => ({ ...entry, isOptional: true });

const group = (name: string, summary: string, ...commands: CommandEntry[]): CommandEntry => ({
  name,
  summary,
  commands,
});

/**
 * The top-level commands under the headings of `mendgate --help`. Only the command that is used is loaded, so this file
 * must import no code statically.
 */
export const commandsByTask: Readonly<Record<string, readonly CommandEntry[]>> = {
  'Get started': [
    {
      ...command(
        'start',
        'Start the server (API, workers and web console)',
        async () => (await import('./start.ts')).startCommand,
      ),
      mainOptions: [
        '--demo',
        '--config',
        '--check',
        '--host',
        '--port',
        '--url',
        '--context',
        '--aws-region',
        '--llm-provider',
        '--llm-base-url',
        '--llm-model',
        '--smtp',
        '--email-from',
        '--log-level',
      ],
    },
    command('demo', 'Simulate outages in the demo cluster', async () => (await import('./demo.ts')).demoCommand),
    command(
      'doctor',
      'Check the installation, and say how to fix each problem',
      async () => (await import('./doctor.ts')).doctorCommand,
    ),
  ],
  'Respond to incidents': [
    command(
      'ask',
      'Ask about your systems, without opening an incident',
      async () => (await import('./ask.ts')).askCommand,
    ),
    command(
      'investigate',
      'Open an incident, find its cause and propose a fix',
      async () => (await import('./investigate.ts')).investigateCommand,
    ),
    command(
      'incidents',
      'List, show, watch and manage incidents',
      async () => (await import('./incidents.ts')).incidentsCommand,
      command(
        'changes',
        'Show what changed before an incident, or in a cluster or snapshot',
        async () => (await import('./changes.ts')).changesCommand,
      ),
      command(
        'temporary',
        'List and end stopgaps, and fixes that their source does not have',
        async () => (await import('./temporary-changes.ts')).temporaryCommand,
      ),
      command('watch', 'Stream incident events', async () => (await import('./watch.ts')).watchCommand),
    ),
    command(
      'approvals',
      'Review pending and suggested plans, or submit your own',
      async () => (await import('./approvals.ts')).approvalsCommand,
      command(
        'submit',
        'Submit your own plans for approval',
        async () => (await import('./proposals.ts')).submitCommand,
      ),
      command(
        'status',
        "Show the progress of an incident's plans",
        async () => (await import('./proposals.ts')).statusCommand,
      ),
    ),
    command('approve', 'Approve plans for execution', async () => (await import('./approvals.ts')).approveCommand),
    command('reject', 'Reject plans', async () => (await import('./approvals.ts')).rejectCommand),
    command(
      'kill-switch',
      'Block or allow all changes by Mendgate',
      async () => (await import('./kill-switch.ts')).killSwitchCommand,
    ),
  ],
  'Inspect without a server (read-only)': [
    command(
      'diagnose',
      'Diagnose a cluster or snapshot, and show the fixes with --plan',
      async () => (await import('./diagnose.ts')).diagnoseCommand,
    ),
    command(
      'snapshot',
      'Save a redacted cluster snapshot',
      async () => (await import('./diagnose.ts')).snapshotCommand,
    ),
    command(
      'guard',
      'Classify a shell command or SQL statement by risk',
      async () => (await import('./guard.ts')).guardCommand,
    ),
    command(
      'catalog',
      'List supported causes, actions, sources or errors',
      async () => (await import('./catalog.ts')).catalogCommand,
    ),
  ],
  'Runbooks and knowledge': [
    command(
      'runbooks',
      'Draft, review, activate and run runbooks',
      async () => (await import('./runbooks.ts')).runbooksCommand,
    ),
    command(
      'knowledge',
      'Load and search pages, tickets, chats and logs',
      async () => (await import('./knowledge.ts')).knowledgeCommand,
    ),
    optional(
      command(
        'notes',
        'Say what to know before a service is changed, or freeze it',
        async () => (await import('./notes.ts')).notesCommand,
      ),
    ),
  ],
  Connect: [
    command(
      'clusters',
      'Connect, list and test Kubernetes clusters',
      async () => (await import('./clusters.ts')).clustersCommand,
    ),
    command(
      'webhooks',
      'Manage the webhooks that receive alerts',
      async () => (await import('./webhooks.ts')).webhooksCommand,
    ),
    command(
      'alerts',
      'Send, parse and silence alerts',
      async () => (await import('./alerts.ts')).alertsCommand,
      command(
        'silences',
        'Silence alerts and list suppressed ones',
        async () => (await import('./silences.ts')).silencesCommand,
      ),
      command(
        'dead-letters',
        'Manage alert payloads that could not be parsed',
        async () => (await import('./dead-letters.ts')).deadLettersCommand,
      ),
    ),
    optional(
      command(
        'deployments',
        'See or wait for the verdicts on releases, and report deployments',
        async () => (await import('./deployments.ts')).deploymentsCommand,
      ),
    ),
    optional(
      command(
        'services',
        'Probe and fix services, once or on a schedule',
        async () => (await import('./services.ts')).servicesCommand,
        command(
          'probe',
          'Probe services from this host and diagnose their failures (read-only)',
          async () => (await import('./probe.ts')).probeCommand,
        ),
        command(
          'review',
          'Review the issues of a probe report and approve fixes (default: the latest report)',
          async () => (await import('./review.ts')).reviewCommand,
        ),
        command(
          'apply',
          'Run the fixes that `services review` approved, then probe again',
          async () => (await import('./apply.ts')).applyCommand,
        ),
      ),
    ),
    command(
      'integrations',
      'Connect chat, metrics, logs, Git, hosts, AWS, LLMs and MCP',
      async () => (await import('./integrations.ts')).integrationsCommand,
      command('aws', 'Set up access to AWS resources', async () => (await import('./aws.ts')).awsCommand),
      command('llm', 'Test the LLM connection', async () => (await import('./llm.ts')).llmCommand),
      command(
        'mcp',
        'Serve MCP on stdio, so that an AI agent can diagnose, search, read and propose',
        async () => (await import('./proposals.ts')).mcpCommand,
      ),
    ),
  ],
  Administer: [
    group(
      'access',
      'Log in, and manage users and tokens',
      command(
        'login',
        'Sign in to a server through a browser, which can be on another machine',
        async () => (await import('./login.ts')).loginCommand,
      ),
      command('logout', 'Revoke and forget a login', async () => (await import('./login.ts')).logoutCommand),
      command(
        'whoami',
        'Show the server, user and credential that commands use',
        async () => (await import('./login.ts')).whoamiCommand,
      ),
      command('users', 'Manage users and roles', async () => (await import('./users.ts')).usersCommand),
      command(
        'tokens',
        'Manage service tokens, CLI logins and browser sessions',
        async () => (await import('./tokens.ts')).tokensCommand,
      ),
      optional(
        command(
          'projects',
          'Divide incidents and approvals between teams',
          async () => (await import('./tenancy.ts')).projectsCommand,
        ),
      ),
      optional(
        command('tenants', 'Host other organizations', async () => (await import('./tenancy.ts')).tenantsCommand),
      ),
    ),
    command(
      'config',
      'View and change settings, or keep the whole configuration in a file',
      async () => (await import('./config.ts')).configCommand,
      command(
        'export',
        'Print the whole configuration, with variables in place of secrets',
        async () => (await import('./configuration.ts')).exportCommand,
      ),
      command(
        'apply',
        'Show how a configuration file differs from the server, and apply it',
        async () => (await import('./configuration.ts')).applyCommand,
      ),
      command(
        'policy',
        'Try out approval rules, and grant autonomy',
        async () => (await import('./policy.ts')).policyCommand,
      ),
      command(
        'history',
        'List who changed what in a setting, or print one of its versions',
        async () => (await import('./setting-history.ts')).historyCommand,
      ),
      command(
        'restore',
        'Save an earlier version of a setting as a new one',
        async () => (await import('./setting-history.ts')).restoreCommand,
      ),
    ),
    command('audit', 'Show and verify audit logs', async () => (await import('./audit.ts')).auditCommand),
    group(
      'server',
      "Back up and restore the server's data",
      command(
        'backup',
        'Back up the data directory, even while the server is running',
        async () => (await import('./backup.ts')).backupCommand,
      ),
      command(
        'restore',
        'Restore the data directory from a backup',
        async () => (await import('./backup.ts')).restoreCommand,
      ),
    ),
  ],
};
