package io.castellan.compat.deployment;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Marks a test of the Helm chart on the cluster that {@code KUBECONFIG} names. It runs only with
 * {@code -Dcastellan.kube=true}. Name its class {@code Kube…Test}, as the scheduled job expects.
 *
 * <pre>
 * &#64;RegisterExtension final KubeNamespace namespace = new KubeNamespace();
 * private final HelmRelease release = namespace.release("castellan");
 *
 * &#64;Test
 * void survivesAnEviction() {
 *   release.install(HelmRelease.AMQP, "kraft: {enabled: true}");
 *   ChartLoad load = release.startLoad();
 *   release.evict(1).output();
 *   release.awaitSettled();
 *   load.assertNoOutage();
 *   load.verify();
 * }
 * </pre>
 *
 * <p>A method that returns an {@link ExternalCommand} has not run it. A test has kubectl and helm,
 * but no route to the pods, so its clients run in a {@link ClientPod}. It must change nothing
 * outside its namespace. docs/develop/contributing.md lists the properties.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@EnabledIfSystemProperty(named = OnKubernetes.PROPERTY, matches = "true")
@interface OnKubernetes {
  String PROPERTY = "castellan.kube";
}
