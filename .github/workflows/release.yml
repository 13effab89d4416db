# A tag such as v0.1.0 tests, builds and publishes a release. A manual run only tests and builds.
# See docs/contributing/release.md.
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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - name: Check the tag
        if: github.event_name == 'push'
        run: |
          version=$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has version $version."
            exit 1
          fi
      # The bundled libraries are development dependencies, so --omit=dev would skip most of what ships.
      - name: Audit the dependencies
        run: npm audit --audit-level=moderate
      - run: npm ci
      - name: Point the links to the documentation at the site
        run: |
          npm pkg set homepage="$SITE_URL"
          sed -i -E "s|(docs/[a-z/-]+)\.md|${SITE_URL%/}/\1.html|; s|runbook:|runbook_url:|" \
            deploy/helm/mendgate/values.yaml deploy/monitoring/prometheus-rules.yaml
      - run: npm run site
      - uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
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
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: release

  build-image:
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm pkg set homepage="$SITE_URL"
      - run: docker build -f deploy/Dockerfile -t "mendgate:$ARCH" .
      - run: docker run --rm "mendgate:$ARCH" catalog sources
      - run: docker save --output "$RUNNER_TEMP/image.tar" "mendgate:$ARCH"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: image-${{ matrix.arch }}
          path: ${{ runner.temp }}/image.tar
          retention-days: 30

  test:
    needs: build
    uses: ./.github/workflows/ci.yml
    with:
      full: true

  publish:
    if: github.event_name == 'push'
    needs: [build-image, test]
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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: ${{ runner.temp }}/release
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: image-*
          path: ${{ runner.temp }}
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
          image="$REGISTRY/mendgate:${GITHUB_REF_NAME#v}"
          for arch in amd64 arm64; do
            docker load --input "$RUNNER_TEMP/image-$arch/image.tar"
            docker tag "mendgate:$arch" "$image-$arch"
            docker push "$image-$arch"
          done
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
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
        uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0
