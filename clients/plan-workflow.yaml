# Comments on each pull request with what its merge would do to the cluster. For GitHub, Gitea and Forgejo.
# Save it as .github/workflows/plan.yaml. The runner needs muster, curl and jq, and kubectl for a kustomization.
name: Plan
on: pull_request
permissions:
  contents: read
  pull-requests: write
jobs:
  plan:
    # A fork gets no secrets.
    if: github.event.pull_request.head.repo.full_name == github.repository
    runs-on: self-hosted
    timeout-minutes: 10
    env:
      NAMESPACE: muster-system # of the GitRepository
      REPOSITORY: site # its name
      DIRECTORY: clusters/home # its spec.path
      ALLOW: disruption # a plan with a more severe level fails the job
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Plan
        shell: bash
        env:
          PLAN_KUBECONFIG: ${{ secrets.MUSTER_PLAN_KUBECONFIG }}
        run: |
          export KUBECONFIG="$RUNNER_TEMP/plan.kubeconfig"
          trap 'rm -f "$KUBECONFIG"' EXIT
          (umask 077 && printf '%s\n' "$PLAN_KUBECONFIG" >"$KUBECONFIG")
          if [ -f "$DIRECTORY/kustomization.yaml" ] || [ -f "$DIRECTORY/kustomization.yml" ]; then
            kubectl kustomize "$DIRECTORY" >"$RUNNER_TEMP/built.yaml"
            # Only on standard input may the MAC of an encrypted Secret differ, as it does after kustomize.
            exec <"$RUNNER_TEMP/built.yaml"
            DIRECTORY=-
          fi
          muster plan -n "$NAMESPACE" --repository "$REPOSITORY" -f "$DIRECTORY" \
            --allow "$ALLOW" -o markdown >"$RUNNER_TEMP/plan.md"
      - name: Comment
        if: ${{ !cancelled() }}
        shell: bash
        env:
          TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.pull_request.number }}
        run: |
          [ -s "$RUNNER_TEMP/plan.md" ] || echo 'There is no plan. See the log of the job.' >"$RUNNER_TEMP/plan.md"
          jq --raw-input --slurp '{body: .}' "$RUNNER_TEMP/plan.md" |
            curl --fail --silent --show-error --max-time 60 --output /dev/null --data-binary @- \
              --header "Authorization: token $TOKEN" --header 'Content-Type: application/json' \
              "$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues/$NUMBER/comments"
