name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
  # A trial with the version in package.json, which publishes nothing.
  workflow_dispatch:

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  gate:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      # qemu runs apt-get in the image for arm64. The runner has helm.
      - run: sudo apt-get update && sudo apt-get install --yes buildah qemu-user-static tmux
      - run: npm ci
      - name: Name the release after this repository
        run: |
          version=${GITHUB_REF_NAME#v}
          [ "$GITHUB_EVENT_NAME" = push ] || version=$(node --print 'require("./package.json").version')
          {
            echo "VERSION=$version"
            echo "RELEASE_REPOSITORY=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
            echo "RELEASE_IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}"
          } >>"$GITHUB_ENV"
      - run: npm run release -- "$VERSION" --repository="$RELEASE_REPOSITORY" --image="$RELEASE_IMAGE"
      - name: Check that the tagged commit has the tag's version
        run: git diff --exit-code
      - name: Check that the tagged commit has release notes
        run: |
          grep --line-regexp --fixed-strings "## $VERSION" CHANGELOG.md
      - name: Check that both images were built
        run: ls "release/$VERSION/etcdx-$VERSION"-image-{amd64,arm64}.tar
      - run: FORBID_SKIPS=1 npx vitest run --project=release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: release/${{ env.VERSION }}/
          if-no-files-found: error

  # The only job that may write. It runs no code from npm.
  publish:
    if: github.event_name == 'push'
    needs: [gate, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/download-artifact@v4
        with: { name: release, path: release }
      - run: sha256sum --check SHA256SUMS
        working-directory: release
      - name: Push the image and the chart
        env:
          TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          etcd_version=$(sed -n 's/^export const ETCD_VERSION = "\(.*\)";$/\1/p' src/api/versions.ts)
          buildah login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$TOKEN"
          helm registry login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$TOKEN"
          buildah manifest create etcdx
          for file in release/*-image-*.tar; do buildah manifest add etcdx "oci-archive:$file"; done
          buildah manifest push --all etcdx "docker://$image:$version"
          # kubeadm needs the name etcd, and reads etcd's version from the tag.
          buildah manifest push --all etcdx "docker://$image/etcd:$etcd_version-etcdx.$version"
          helm push "release/etcdx-$version-chart.tgz" "oci://$image/charts"
      - name: Create the release, with its section of the changelog
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          files=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/
          awk -v heading="## $version" '/^## / { inside = $0 == heading; next } inside' CHANGELOG.md |
            sed -E "s|\]\(([A-Za-z][^):]*)\)|]($files\1)|g" >notes.md
          gh release create "$GITHUB_REF_NAME" release/* --verify-tag --title "etcdx $version" --notes-file notes.md
