version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # Most malicious versions are withdrawn within days. Security updates do not wait.
    cooldown:
      default-days: 7
    commit-message:
      prefix: build
    groups:
      aws:
        patterns: ["@aws-*", "@smithy/*", "aws-cdk*", cdk-nag, constructs]
      vitest:
        patterns: [vitest, "@vitest/*"]
      compatible:
        update-types: [minor, patch]
    ignore:
      # The types describe the oldest version that `engines` allows.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: npm
    directory: /tools/site
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    commit-message:
      prefix: build
    groups:
      site:
        patterns: ["*"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    commit-message:
      prefix: ci
    groups:
      actions:
        patterns: ["*"]
