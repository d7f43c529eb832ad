# .gitlab-ci.yml: the findings as tests in the merge request.
.covenant:
  stage: test
  # An image of yours with a shell, git, helm and covenant in it: see the README beside this file.
  # If you have no charts of your own, remove --helm below; the image then needs no helm.
  image: registry.example.com/ci-with-covenant:latest
  # No filter by path: a change can break a reference from any folder, also by deleting a file.
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  artifacts:
    when: always
    reports:
      junit: covenant.xml

covenant-scan:
  extends: .covenant
  variables:
    # The whole history, so that the clone has the base of the merge request.
    GIT_DEPTH: "0"
  script:
    # A merged results pipeline checks out a merge with the target branch. Only there is the first variable set.
    - covenant scan . --helm --base "${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}" -o junit > covenant.xml
  after_script:
    - covenant scan . --helm --base "${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}" || true

# For repositories with SecretContracts or PostgreSQL kinds, here in the folder deploy.
covenant:
  extends: .covenant
  script:
    - covenant check -o junit deploy > covenant.xml
  after_script:
    - covenant check deploy || true
