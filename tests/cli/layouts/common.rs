//! The estate in the layouts that the guides of kustomize, Helm, Flux and Argo CD recommend.

use serde_json::{Value, json};

use super::deployers::{
    application, application_set, at_revision, bootstrap, clusters_with, flux, git_generator, kubeconfig,
    local, local_flux, named, to_clusters,
};
use super::estate::{
    ENVIRONMENTS, Fault, Files, SERVICES, file, kustomized, overlays_of_environments, overlays_of_services,
    plain_folders, secret_folders, tenant, text, workload, workloads,
};

/// The folders of `plain_folders` in each environment.
const PARTS: [&str; 3] = ["shop", "billing", "secrets"];

/// One overlay for each environment. The deployers are in another repository.
pub(super) fn overlays(fault: Fault) -> Files {
    overlays_of_environments(fault, true)
}

/// One folder for each environment, which someone applies with `kubectl`.
pub(super) fn plain(fault: Fault) -> Files {
    let mut files = secret_folders(fault, "*");
    for environment in ENVIRONMENTS {
        for service in SERVICES {
            files.extend(file(
                &format!("{environment}/{service}.yaml"),
                &fault.service(service, environment, service),
            ));
        }
    }
    files
}

/// One local chart, with a values file for each environment.
pub(super) fn chart(fault: Fault) -> Files {
    let name = "{{ $name }}";
    let objects = [workload(name, name), vec![tenant(name, "{{ $service.database }}", name)]].concat();
    let secret = "{{- with $service.secret }}\n---\napiVersion: v1\nkind: Secret\nmetadata:\n  name: {{ $name }}\n  \
        namespace: {{ $name }}\nstringData: {{ toJson . }}\n{{- end }}\n";
    let template =
        ["{{- range $name, $service := .Values.services }}\n", &text(&objects), secret, "{{- end }}\n"];

    let mut files = Files::from([
        ("chart/Chart.yaml".to_owned(), "apiVersion: v2\nname: estate\nversion: 1.0.0\n".to_owned()),
        ("chart/values.yaml".to_owned(), "services: {}\n".to_owned()),
        ("chart/templates/all.yaml".to_owned(), template.concat()),
    ]);
    for environment in ENVIRONMENTS {
        let [shop, billing] = SERVICES.map(
            |it| json!({"database": fault.database(it, environment), "secret": fault.values(it, environment)}),
        );
        let values = json!({"services": {"shop": shop, "billing": billing}});
        files.extend(file(&format!("chart/values-{environment}.yaml"), &[values]));
    }
    files
}

/// Flux's monorepo, with a separate Kustomization for the Secrets.
pub(super) fn flux_clusters(fault: Fault) -> Files {
    let mut files = overlays_of_environments(fault, false);
    files.extend(secret_folders(fault, "secrets/*"));
    for environment in ENVIRONMENTS {
        files.extend(bootstrap(&format!("clusters/{environment}")));
        for part in ["secrets", "apps"] {
            let deployer = local_flux(part, &format!("{part}/{environment}"));
            files.extend(file(&format!("clusters/{environment}/{part}.yaml"), &[deployer]));
        }
    }
    files
}

/// Every cluster deploys the same folders. The Tenants get their databases from Flux's variables.
pub(super) fn flux_variables(fault: Fault) -> Files {
    let mut files = secret_folders(fault, "secrets/*");
    files.extend(kustomized("apps", &workloads(), json!({})));
    files.extend(kustomized(
        "databases",
        &SERVICES.map(|it| tenant(it, &format!("${{{it}}}"), it)),
        json!({}),
    ));

    for environment in ENVIRONMENTS {
        let [shop, billing] = SERVICES.map(|service| fault.database(service, environment));
        let variables = json!({"postBuild": {"substitute": {"shop": shop, "billing": billing}}});
        let deployers = [
            local_flux("secrets", &format!("secrets/{environment}")),
            flux("databases", "databases", "flux-system", variables),
            local_flux("apps", "apps"),
        ];
        files.extend(bootstrap(&format!("clusters/{environment}")));
        files.extend(file(&format!("clusters/{environment}/all.yaml"), &deployers));
    }
    files
}

/// One Flux deploys to both clusters. Each has a namespace in the hub, with a kubeconfig of the same name.
pub(super) fn flux_hub(fault: Fault) -> Files {
    let mut files = overlays_of_environments(fault, false);
    files.extend(secret_folders(fault, "secrets/*"));
    files.extend(bootstrap("hub"));
    for environment in ENVIRONMENTS {
        let deployers = ["secrets", "apps"]
            .map(|part| flux(part, &format!("{part}/{environment}"), environment, kubeconfig("kubeconfig")));
        files.extend(file(&format!("hub/{environment}.yaml"), &deployers));
    }
    files
}

/// The overlays of the services and the Secrets, with the Applications of each environment in the file `path`.
fn with_applications(fault: Fault, path: &str, cluster: fn(&str) -> Value) -> Files {
    let mut files = overlays_of_services(fault);
    files.extend(secret_folders(fault, "secrets/*"));
    for environment in ENVIRONMENTS {
        let deploy = |part: &str, folder: &str| {
            let name = format!("{part}-{environment}");
            application(&name, &format!("{folder}/{environment}"), part, cluster(environment))
        };
        let deployers = [
            deploy("secrets", "secrets"),
            deploy("shop", "apps/shop/envs"),
            deploy("billing", "apps/billing/envs"),
        ];
        files.extend(file(&path.replace('*', environment), &deployers));
    }
    files
}

/// Each cluster has its own Argo CD, and gets one file of `bootstrap` by hand: an app of apps.
pub(super) fn argo_per_cluster(fault: Fault) -> Files {
    let mut files = with_applications(fault, "clusters/*/all.yaml", |_| local());
    for environment in ENVIRONMENTS {
        let root = application("root", &format!("clusters/{environment}"), "argocd", local());
        files.extend(file(&format!("bootstrap/{environment}.yaml"), &[root]));
    }
    files
}

/// One Argo CD for all clusters, which it names by their servers.
pub(super) fn argo_by_server(fault: Fault) -> Files {
    with_applications(fault, "argocd/*.yaml", |it| json!({"server": format!("https://{it}.example.test")}))
}

/// One Argo CD that names its clusters. Each gets the same folders with the workloads.
pub(super) fn argo_by_name(fault: Fault) -> Files {
    let mut files = secret_folders(fault, "secrets/*");
    let mut deployers = Vec::new();
    for environment in ENVIRONMENTS {
        let mut deploy = |name: &str, folder: &str, namespace: &str| {
            deployers.push(application(
                &format!("{name}-{environment}"),
                folder,
                namespace,
                named(environment),
            ));
        };
        deploy("secrets", &format!("secrets/{environment}"), "default");

        for service in SERVICES {
            let database = format!("databases/{environment}/{service}");
            files.extend(file(&format!("apps/{service}/all.yaml"), &workload(service, "")));
            files.extend(file(&format!("{database}/all.yaml"), &[fault.tenant(service, environment, "")]));
            deploy(service, &format!("apps/{service}"), service);
            deploy(&format!("{service}-database"), &database, service);
        }
    }
    files.extend(file("argocd/all.yaml", &deployers));
    files
}

/// One cluster, with a namespace for each service and environment. Each service keeps its own Applications.
pub(super) fn namespaces(fault: Fault) -> Files {
    let mut files = Files::new();
    for service in SERVICES {
        for environment in ENVIRONMENTS {
            let mut claim =
                tenant(service, &format!("{}_{environment}", fault.database(service, environment)), "");
            claim["spec"]["provision"]["loginRole"] = json!(format!("{service}_{environment}"));
            let objects = [workload(service, ""), fault.secret(service, environment, ""), vec![claim]];

            let name = format!("{service}-{environment}");
            let folder = format!("{service}/{environment}");
            let deployer = application(&name, &folder, &name, local());
            files.extend(file(&format!("{folder}/all.yaml"), &objects.concat()));
            files.extend(file(&format!("{service}/argocd/{environment}.yaml"), &[deployer]));
        }
    }
    files
}

/// One cluster, and a branch for each environment. The files are those of the branch `prod`.
pub(super) fn branches(fault: Fault) -> Files {
    let mut files = Files::new();
    let mut deployers = Vec::new();
    for service in SERVICES {
        let objects = [fault.service(service, "prod", ""), fault.secret(service, "prod", "")];
        files.extend(file(&format!("{service}/all.yaml"), &objects.concat()));
        for environment in ENVIRONMENTS {
            let name = format!("{service}-{environment}");
            deployers.push(at_revision(application(&name, service, &name, local()), environment));
        }
    }
    files.extend(file("argocd/all.yaml", &deployers));
    files
}

/// An ApplicationSet for each part. `generator` gives the parameters `cluster.name` and `cluster.address`.
fn with_a_set_for_each_part(fault: Fault, generator: &Value) -> Files {
    let set = |part: &str| {
        let name = [part, "-{{.cluster.name}}"].concat();
        let path = ["envs/{{.cluster.name}}/", part].concat();
        let template = application(&name, &path, part, json!({"server": "{{.cluster.address}}"}));
        application_set(part, generator.clone(), template)
    };
    let mut files = plain_folders(fault);
    files.extend(file("argocd/sets.yaml", &PARTS.map(set)));
    files
}

fn parameters(environment: &str) -> Value {
    json!({"cluster": {"name": environment, "address": format!("https://{environment}.example.test")}})
}

/// The sets list the clusters.
pub(super) fn set_list(fault: Fault) -> Files {
    with_a_set_for_each_part(fault, &json!({"list": {"elements": ENVIRONMENTS.map(parameters)}}))
}

/// A file describes each cluster.
pub(super) fn set_files(fault: Fault) -> Files {
    let mut files = with_a_set_for_each_part(fault, &git_generator("files", "clusters/**/config.json"));
    files.extend(ENVIRONMENTS.map(|it| (format!("clusters/{it}/config.json"), parameters(it).to_string())));
    files
}

/// One ApplicationSet for `envs/CLUSTER/PART`.
pub(super) fn set_directories(fault: Fault) -> Files {
    let cluster = "{{index .path.segments 1}}";
    let name = ["{{.path.basename}}-", cluster].concat();
    let template = application(&name, "{{.path.path}}", "{{.path.basename}}", named(cluster));
    let set = application_set("all", git_generator("directories", "envs/*/*"), template);

    let mut files = plain_folders(fault);
    files.extend(file("argocd/set.yaml", &[set]));
    files
}

/// An ApplicationSet for each part and environment, which selects its clusters by a label.
pub(super) fn set_clusters(fault: Fault) -> Files {
    let mut files = plain_folders(fault);
    for part in PARTS {
        for environment in ENVIRONMENTS {
            let name = format!("{part}-{environment}");
            let generator = clusters_with(json!({"env": environment}));
            let set = to_clusters(&name, &format!("envs/{environment}/{part}"), part, generator);
            files.extend(file(&format!("argocd/{name}.yaml"), &[set]));
        }
    }
    files
}

/// An ApplicationSet for each environment: its folders, times the clusters with its label.
pub(super) fn set_matrix(fault: Fault) -> Files {
    let mut files = overlays_of_services(fault);
    files.extend(secret_folders(fault, "apps/secrets/envs/*"));

    let part = "{{index .path.segments 1}}";
    let name = [part, "-{{.name}}"].concat();
    for environment in ENVIRONMENTS {
        let folders = git_generator("directories", &format!("apps/*/envs/{environment}"));
        let generator =
            json!({"matrix": {"generators": [folders, clusters_with(json!({"env": environment}))]}});
        let template = application(&name, "{{.path.path}}", part, json!({"server": "{{.server}}"}));
        let set = application_set(environment, generator, template);
        files.extend(file(&format!("argocd/{environment}.yaml"), &[set]));
    }
    files
}
