# A tag such as v0.1.0 tests, builds and publishes a release. A manual run only tests and builds.
# See "Release" in CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

concurrency: release

env:
  # The address of the documentation site. The package, the image and the chart link to it.
  SITE_URL: ${{ vars.SITE_URL || format('https://{0}.github.io/{1}', github.repository_owner, github.event.repository.name) }}

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - name: Check the tag
        if: github.event_name == 'push'
        run: |
          version=$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has version $version."
            exit 1
          fi
      - name: Audit the dependencies that ship
        run: npm audit --omit=dev --audit-level=moderate
      - run: npm ci
      - name: Point the links to the documentation at the site
        run: |
          npm pkg set homepage="$SITE_URL"
          sed -i -E "s|(docs/[a-z/-]+)\.md|${SITE_URL%/}/\1.html|; s|runbook:|runbook_url:|" \
            deploy/helm/mendgate/values.yaml deploy/monitoring/prometheus-rules.yaml
      - run: npm run site
      - uses: actions/upload-pages-artifact@v4
        with:
          path: tools/site/dist
          # The release may wait this long for its reviewers.
          retention-days: 30
      - name: Build the package, the chart and the release notes
        run: |
          version=$(node -p 'require("./package.json").version')
          mkdir -p release/package release/chart
          npm run package -- "$RUNNER_TEMP/package"
          npm pack "$RUNNER_TEMP/package" --pack-destination release/package
          helm package deploy/helm/mendgate --destination release/chart
          cp deploy/monitoring/prometheus-rules.yaml release/
          awk -v version="$version" '/^## / { isCurrent = ($2 == version); next } isCurrent' CHANGELOG.md >release/notes.md
          test -s release/notes.md
      - name: Run the package outside the checkout
        run: |
          npm install --prefix "$RUNNER_TEMP/installed" ./release/package/*.tgz
          "$RUNNER_TEMP/installed/node_modules/.bin/mendgate" catalog sources
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: release

  test:
    needs: build
    uses: ./.github/workflows/ci.yml
    with:
      stages: full

  publish:
    if: github.event_name == 'push'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    permissions:
      contents: write
      packages: write
      # npm's trusted publishing.
      id-token: write
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/download-artifact@v5
        with:
          name: release
          path: ${{ runner.temp }}/release
      - name: Sign in to the registry
        env:
          USERNAME: ${{ vars.REGISTRY_USERNAME || github.actor }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
          host=${REGISTRY:?Set the variable REGISTRY of the release environment to HOST/NAMESPACE}
          docker login "${host%%/*}" --username "$USERNAME" --password-stdin <<<"$PASSWORD"
          helm registry login "${host%%/*}" --username "$USERNAME" --password-stdin <<<"$PASSWORD"
      # Every step can run again after a failure. A version on npm cannot be replaced, so it comes last.
      - name: Publish the image
        run: |
          npm pkg set homepage="$SITE_URL"
          docker build -f deploy/Dockerfile -t "$REGISTRY/mendgate:${GITHUB_REF_NAME#v}" --push .
      - name: Publish the chart
        run: helm push "$RUNNER_TEMP"/release/chart/*.tgz "oci://$REGISTRY/charts"
      - name: Create the GitHub release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1 ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file "$RUNNER_TEMP/release/notes.md" \
              "$RUNNER_TEMP"/release/package/*.tgz "$RUNNER_TEMP/release/prometheus-rules.yaml"
      - name: Publish the package
        run: |
          [ -n "$(npm view "mendgate@${GITHUB_REF_NAME#v}" version 2>/dev/null)" ] || npm publish "$RUNNER_TEMP"/release/package/*.tgz

  publish-site:
    if: github.event_name == 'push'
    # The reviewers of the release thereby also approve the site.
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    permissions:
      pages: write
      id-token: write
    steps:
      - id: deployment
        uses: actions/deploy-pages@v4
