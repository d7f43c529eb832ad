# .github/workflows/covenant.yaml: annotations at the lines of the pull request, and results in code scanning.
name: covenant
# No filter by path: a change can break a reference from any folder, also by deleting a file.
on:
  pull_request:
permissions:
  contents: read
  # Both are for the upload to code scanning. A private repository needs GitHub Code Security for that; without it, remove
  # these permissions and the steps that write or upload SARIF. The annotations work everywhere.
  actions: read
  security-events: write
jobs:
  check:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with:
          # GitHub checks out a merge commit. Its first parent, HEAD^1, is the target branch.
          fetch-depth: 2
      # Put covenant on the PATH here, with cargo install: see docs/scan/ci.md.
      # --helm renders your own charts with the helm on the PATH. Remove the flag if you have none.
      - name: Scan references to Secrets
        # In a workflow the default output is annotations.
        run: covenant scan . --helm --base HEAD^1
      - name: Results of the scan for code scanning
        if: always()
        # If covenant cannot start its work, it prints nothing, and GitHub refuses an empty file.
        run: |
          covenant scan . --helm --base HEAD^1 -o sarif > covenant-scan.sarif || true
          test -s covenant-scan.sarif || rm covenant-scan.sarif
      - if: always() && hashFiles('covenant-scan.sarif') != ''
        uses: github/codeql-action/upload-sarif@v4
        with:
          sarif_file: covenant-scan.sarif
          category: covenant-scan
      # The rest is for repositories with SecretContracts or PostgreSQL kinds, here in the folder deploy.
      - name: Check contracts
        if: always()
        run: covenant check deploy
      - name: Results for code scanning
        if: always()
        run: |
          covenant check -o sarif deploy > covenant.sarif || true
          test -s covenant.sarif || rm covenant.sarif
      - if: always() && hashFiles('covenant.sarif') != ''
        uses: github/codeql-action/upload-sarif@v4
        with:
          sarif_file: covenant.sarif
          category: covenant
