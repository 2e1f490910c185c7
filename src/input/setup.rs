//! A [`Setup`] deploys the instances of a world and makes the calls that connect them.

use crate::{
    convert::{IntoReleased, ToEngine},
    input::{InstanceId, Transaction},
};
use bellwether_world::input as engine;
use std::{
    ops::Range,
    sync::{Arc, OnceLock},
};

pub use engine::Deployment;

/// One step of a setup.
#[derive(Clone, Debug, PartialEq)]
pub enum SetupStep {
    /// An instance is deployed.
    Deploy(Deployment),
    /// A deployed instance is called.
    Call(Transaction),
}

impl IntoReleased for engine::SetupStep {
    type Released = SetupStep;

    fn into_released(self) -> SetupStep {
        match self {
            Self::Deploy(deployment) => SetupStep::Deploy(deployment),
            Self::Call(call) => SetupStep::Call(call.into_released()),
        }
    }
}

impl ToEngine for SetupStep {
    type Engine = engine::SetupStep;

    fn to_engine(&self) -> Self::Engine {
        match self.clone() {
            Self::Deploy(deployment) => engine::SetupStep::Deploy(deployment),
            Self::Call(call) => engine::SetupStep::Call(call.to_engine()),
        }
    }
}

/// The steps that make a world. One of them deploys the main instance, unless a contract of the world creates it.
#[derive(Clone, Debug)]
pub struct Setup {
    steps: Arc<Vec<SetupStep>>,
    /// The same steps for the engine; empty after a change.
    engine: OnceLock<engine::Setup>,
}

impl PartialEq for Setup {
    fn eq(&self, other: &Self) -> bool {
        self.steps == other.steps
    }
}

impl Setup {
    /// A setup of these steps; `None` if more than one of them deploys the main instance.
    #[must_use]
    pub fn new(steps: Vec<SetupStep>) -> Option<Self> {
        engine::Setup::new(steps.to_engine()).into_released()
    }

    /// The setup of a world of one instance.
    #[must_use]
    pub fn of(deployment: Deployment) -> Self {
        engine::Setup::of(deployment).into_released()
    }

    /// Every deployment, in order.
    pub fn deployments(&self) -> impl Iterator<Item = &Deployment> {
        self.steps.iter().filter_map(|step| match step {
            SetupStep::Deploy(deployment) => Some(deployment),
            SetupStep::Call(_) => None,
        })
    }

    /// Every deployment, in order. The caller must not change its instance.
    pub fn deployments_mut(&mut self) -> impl Iterator<Item = &mut Deployment> {
        self.steps_mut().iter_mut().filter_map(|step| match step {
            SetupStep::Deploy(deployment) => Some(deployment),
            SetupStep::Call(_) => None,
        })
    }

    /// The call at a step; `None` for a deployment. The caller must not change its target or function.
    pub fn call_mut(&mut self, at: usize) -> Option<&mut Transaction> {
        match self.steps_mut().get_mut(at)? {
            SetupStep::Call(transaction) => Some(transaction),
            SetupStep::Deploy(_) => None,
        }
    }

    /// The call at a step; `None` for a deployment.
    #[must_use]
    pub fn call(&self, at: usize) -> Option<&Transaction> {
        match self.steps.get(at)? {
            SetupStep::Call(transaction) => Some(transaction),
            SetupStep::Deploy(_) => None,
        }
    }

    /// Every step as a call, so that its words can be read and set as those of a transaction: a deployment is a call of the
    /// constructor.
    #[must_use]
    pub fn as_calls(&self) -> Vec<Transaction> {
        self.to_engine().as_calls().into_released()
    }

    /// Copies the setup with the inputs of these calls: the inverse of `as_calls`.
    #[must_use]
    pub fn with_words_of(&self, calls: &[Transaction]) -> Self {
        self.to_engine().with_words_of(&calls.to_engine()).into_released()
    }

    /// Copies the setup without the steps in `gone`; `None` if one of them deploys the main instance.
    #[must_use]
    pub fn without(&self, gone: Range<usize>) -> Option<Self> {
        self.to_engine().without(gone).into_released()
    }

    /// The steps, in order.
    #[must_use]
    pub fn steps(&self) -> &[SetupStep] {
        &self.steps
    }

    /// The deployment of the main instance; `None` if a contract of the world creates it.
    #[must_use]
    pub fn main(&self) -> Option<&Deployment> {
        self.deployments().find(|deployment| deployment.instance == InstanceId::MAIN)
    }

    fn steps_mut(&mut self) -> &mut [SetupStep] {
        self.engine.take();
        Arc::make_mut(&mut self.steps).as_mut_slice()
    }
}

impl IntoReleased for engine::Setup {
    type Released = Setup;

    fn into_released(self) -> Setup {
        Setup { steps: Arc::new(self.steps().to_vec().into_released()), engine: self.into() }
    }
}

impl ToEngine for Setup {
    type Engine = engine::Setup;

    fn to_engine(&self) -> Self::Engine {
        let convert = || engine::Setup::new(self.steps.to_engine()).expect("no caller changes a deployment's instance");
        self.engine.get_or_init(convert).clone()
    }
}
