# .github/workflows/covenant.yaml: annotations at the lines of the pull request, and results in code scanning.
name: covenant
on:
  pull_request:
    paths: ["deploy/**"]
permissions:
  contents: read
  security-events: write
jobs:
  check:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      # Put covenant on the PATH here: out of its image (see the README beside this file), or with cargo install.
      - name: Scan references to Secrets
        # In a workflow the default output is annotations.
        run: covenant scan deploy
      - name: Check contracts
        if: always()
        run: covenant check deploy
      - name: Results for code scanning
        if: always()
        run: covenant check -o sarif deploy > covenant.sarif || true
      - if: always()
        uses: github/codeql-action/upload-sarif@v4
        with:
          sarif_file: covenant.sarif
          category: covenant
